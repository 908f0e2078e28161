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

/** The name of a service's node; empty if it is invalid in DNS. */
export const ownDnsNames = memoizeFrozen(({ name }: NodeInfo): readonly string[] =>
  [nodeDnsName(name) ?? []].flat(),
)

const withMemberName = memoizeFrozen((service: NodeInfo): readonly string[] => [
  ...new Set([nodeDnsName(service.id) ?? [], ownDnsNames(service)].flat()),
])

/**
 * The DNS names of each service's node. The first is unique and is used for reverse lookups. If two
 * nodes share a name, it is derived from the member name. Unchanged lists keep their identity.
 */
export const nodeDnsNames = memoizeFrozen(
  (services: readonly NodeInfo[]): ReadonlyMap<NodeInfo, readonly string[]> => {
    const names = new Map<NodeInfo, readonly string[]>()
    const holders = new Map<string | undefined, NodeInfo>()
    for (const service of services) {
      const own = ownDnsNames(service)
      const holder = holders.get(own[0])
      if (holder) names.set(holder, withMemberName(holder))
      else holders.set(own[0], service)
      names.set(service, holder || own.length === 0 ? withMemberName(service) : own)
    }
    return names
  },
)
