// Tells the failures that another host may not have from those of the service itself.

/** What a host lacks to create or start a replica. The names are stored and sent to other hosts. */
export type HostFault = 'disk' | 'memory' | 'resources' | 'image' | 'network' | 'engine'

/** The first match decides. An error that is not listed would be the same on any host. */
const PATTERNS: readonly (readonly [RegExp, HostFault])[] = [
  [/no space left on device|disk quota exceeded|input\/output error/i, 'disk'],
  // A mount point that a service's own read-only mount rules out has the same errno.
  [/^(?!.*mount(ing|point)).*read-only file system/is, 'disk'],
  // A program that "ran out of memory" has reached its own limit.
  [/cannot allocate memory|(?<!ran )out of memory/i, 'memory'],
  [/too many open files|resource temporarily unavailable|pthread_create failed/i, 'resources'],
  [/could not select device driver|unknown (or invalid )?runtime|range of CPUs is/i, 'resources'],
  [/^could not get image /, 'image'],
  [/^the router of its host is not ready/, 'network'],
  [/no answer within \d+ ms|closed the connection|nothing listens there|no such socket/, 'engine'],
]

/** `reason`: why a replica's last attempt failed. Never pass text that its program wrote. */
export const findHostFault = (reason: string): HostFault | undefined =>
  PATTERNS.find(([pattern]) => pattern.test(reason))?.[1]

const DESCRIPTIONS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    disk: 'its disk is full or failing',
    memory: 'it is out of memory',
    resources: 'it lacks a resource',
    image: 'it cannot get the image',
    network: 'its router is not ready',
    engine: 'its Docker engine did not answer',
  } satisfies Record<HostFault, string>),
)

/** A clause about the host. The name itself for a fault that only a newer release knows. */
export const describeHostFault = (fault: string): string => DESCRIPTIONS.get(fault) ?? fault
