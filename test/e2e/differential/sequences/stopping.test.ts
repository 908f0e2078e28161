// @test tier=slow needs=compose

import { describeSequences } from '../../../support/differential/sequences/describe-sequences.ts'
import { STOPPING } from './stopping.ts'

describeSequences('stop and down', STOPPING)
