// @test tier=slow needs=compose

import { describeSequences } from '../../../support/differential/sequences/describe-sequences.ts'
import { ONE_OFF } from './one-off.ts'

describeSequences('run', ONE_OFF)
