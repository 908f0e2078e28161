// @test tier=slow needs=compose

import { describeSequences } from '../../../support/differential/sequences/describe-sequences.ts'
import { DETACHED } from './detached.ts'

describeSequences('up in the background', DETACHED)
