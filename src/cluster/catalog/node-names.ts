import { memoizeFrozen } from '../../lib/memoize.ts'
import type { NodeInfo } from './node-info.ts'

/** All our names in DNS end with it; nothing below it is ever asked of anybody else. */
export const ZONE = 'serf'

const LABEL = '[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?'
const LABELS = new RegExp(`^${LABEL}(?:\\.${LABEL})*$`, 'i')

/** A node in DNS, `web-1.node.serf`; undefined: the name is no DNS name. It may have dots. */
export const nodeDnsName = (name: string): string | undefined =>
  name.length <= 200 && LABELS.test(name) ? `${name.toLowerCase()}.node.${ZONE}` : undefined

export const isNodeDnsName = (name: string): boolean => name.endsWith(`.node.${ZONE}`)

const ownName = memoizeFrozen(({ name }: NodeInfo) => nodeDnsName(name))

/**
 * The names of each service's node in DNS. The first one leads to it alone, and is what its address is
 * called: that of its member name where two nodes have one name.
 */
export const nodeDnsNames = memoizeFrozen(
  (services: readonly NodeInfo[]): ReadonlyMap<NodeInfo, readonly string[]> => {
    const times = new Map<string | undefined, number>()
    for (const node of services.map(ownName)) times.set(node, (times.get(node) ?? 0) + 1)
    return new Map(
      services.map((service) => {
        const node = ownName(service)
        if (node !== undefined && times.get(node) === 1) return [service, [node]]
        return [
          service,
          [...new Set([nodeDnsName(service.id), node].filter((name) => name !== undefined))],
        ]
      }),
    )
  },
)
