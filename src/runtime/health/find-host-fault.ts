// Tells the failures that another host may not have from those of the service itself.
import { type EngineCause, hasCause } from '../../drivers/docker/causes.ts'
import { isUnanswered } from '../../drivers/docker/diagnose.ts'
import type { HostFault } from '../../spec/task/host-fault.ts'

/** The first match decides. An error that is not listed would be the same on any host. */
const FAULTS_BY_CAUSE: readonly (readonly [EngineCause, HostFault])[] = [
  ['disk-full', 'disk'],
  ['disk-unwritable', 'disk'],
  ['out-of-memory', 'memory'],
  ['out-of-handles', 'resources'],
  ['no-such-resource', 'resources'],
]

/** `error`: why a call to the engine failed. Never pass text that a service's program wrote. */
export const findHostFault = (error: unknown): HostFault | undefined =>
  isUnanswered(error) ? 'engine' : FAULTS_BY_CAUSE.find(([cause]) => hasCause(error, cause))?.[1]
