import type { Member } from './member.ts'
import type { NodeInfo } from './node-info.ts'
import { PEER_PORT } from './tags.ts'

/** The published ports of the node itself: gossip, peer channel and proxy. */
export const parseNodePorts = ({ port, tags }: Pick<Member, 'port' | 'tags'>): Set<string> =>
  new Set([port, tags['peer_port'] ?? PEER_PORT, tags['fwd'] ?? ''].map(String))

/** A port that a service listens on, and the numbers under which `service_ip` publishes it. */
export type AdvertisedPort = { container: number; protocol: string; published: readonly number[] }

/** The ports of a service, without those of its node. */
export const servicePorts = (
  { ports }: NodeInfo,
  { nodePorts }: { nodePorts: ReadonlySet<string> },
): AdvertisedPort[] =>
  Object.entries(ports).flatMap(([key, numbers]) => {
    const [container = '', protocol = ''] = key.split('/')
    const published = numbers.filter((number) => !nodePorts.has(number))
    if (published.length === 0) return []
    return [{ container: Number(container), protocol, published: published.map(Number) }]
  })

export const isRemapped = ({ container, published }: AdvertisedPort): boolean =>
  !published.includes(container)
