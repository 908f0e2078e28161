// @test tier=slow needs=compose

import { describeSequences } from '../../../support/differential/sequences/describe-sequences.ts'
import { ATTACHED } from './attached.ts'

describeSequences('up in the foreground', ATTACHED)
