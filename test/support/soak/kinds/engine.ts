import { fillEngineDisk, hangEngine } from '../../lab/engine-faults.ts'
import { type Fault, notOnTarget, PAST_FENCING_MS } from './kind.ts'

/** Long enough for an update to reach the host, and give up on it. */
const FULL_MS = 30_000

export const ENGINE_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'hung-engine',
    allows: notOnTarget,
    inject: ({ target }) => hangEngine(target),
    isShown: ({ state }) => state === 'degraded',
    outlast: ({ hold }) => hold(PAST_FENCING_MS),
  },
  {
    type: 'fault',
    name: 'full-disk',
    inject: ({ target }) => fillEngineDisk(target),
    outlast: ({ hold }) => hold(FULL_MS),
  },
]
