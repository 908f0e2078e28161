// The host's part of ../topology/hairpins.ts.

import { normalizeIp } from '../../lib/ip.ts'
import { toRouterMap, toSet } from './nft-syntax.ts'
import type { PortRoute } from './port-route.ts'

/** The rules by chain. `guard` keeps everybody from calling the router's ports directly, as any kind of caller. */
export const renderHairpins = (routes: readonly PortRoute[]) => {
  const { ports: published = [], hairpins } = routes.find((route) => route.hairpins) ?? {}
  if (!hairpins) return undefined
  const { networks, rules } = hairpins
  const routers = toRouterMap(networks)
  const toRouter = [
    `ip daddr ${toSet(networks.map(({ router }) => normalizeIp(router)))}`,
    `tcp dport ${toSet(rules.flatMap(({ ports }) => ports.map(({ via }) => via)))}`,
  ].join(' ')
  return {
    dnat: rules.flatMap(({ clients, called, ports }) =>
      ports.flatMap(({ target, via }) =>
        published
          .filter((port) => port.target === target)
          .map((port) =>
            [
              `tcp dport ${port.published}`,
              ...(clients ? [`ip saddr ${toSet(clients.map(normalizeIp))}`] : []),
              ...(called ? [`ip daddr ${normalizeIp(called)}`] : []),
              `fib daddr type local dnat ip to ip saddr map ${routers} : ${via}`,
            ].join(' '),
          ),
      ),
    ),
    // Otherwise the router would answer the container directly.
    masquerade: `${toRouter} ct status dnat masquerade`,
    guard: `${toRouter} tcp flags & (syn | ack) == syn drop`,
  }
}
