import { memoizeFrozen } from '../../lib/memoize.ts'
import type { NodeInfo } from './node-info.ts'

/** The DNS zone of the cluster. Queries for it are never forwarded upstream. */
export const ZONE = 'serf'

const LABEL = '[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?'
const LABELS = new RegExp(`^${LABEL}(?:\\.${LABEL})*$`, 'i')

/** Returns a name like `web-1.node.serf`, or undefined if `name` is invalid in DNS. Dots are allowed. */
export const nodeDnsName = (name: string): string | undefined =>
  name.length <= 200 && LABELS.test(name) ? `${name.toLowerCase()}.node.${ZONE}` : undefined

export const isNodeDnsName = (name: string): boolean => name.endsWith(`.node.${ZONE}`)

const serviceDnsName = memoizeFrozen(({ name }: NodeInfo) => nodeDnsName(name))

/**
 * The DNS names of each service's node. The first is unique and is used for reverse lookups. If two
 * nodes share a name, it is derived from the member name.
 */
export const nodeDnsNames = memoizeFrozen(
  (services: readonly NodeInfo[]): ReadonlyMap<NodeInfo, readonly string[]> => {
    const counts = new Map<string | undefined, number>()
    for (const dnsName of services.map(serviceDnsName))
      counts.set(dnsName, (counts.get(dnsName) ?? 0) + 1)
    return new Map(
      services.map((service) => {
        const dnsName = serviceDnsName(service)
        if (dnsName !== undefined && counts.get(dnsName) === 1) return [service, [dnsName]]
        return [
          service,
          [...new Set([nodeDnsName(service.id), dnsName].filter((name) => name !== undefined))],
        ]
      }),
    )
  },
)
