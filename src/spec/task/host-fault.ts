/** What a host lacks to create or start a replica. The names are stored and sent to other hosts. */
export const HOST_FAULTS = ['disk', 'memory', 'resources', 'image', 'network', 'engine'] as const

export type HostFault = (typeof HOST_FAULTS)[number]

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
