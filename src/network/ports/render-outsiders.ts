// The host's part of outsiders.ts.
import { normalizeIp } from '../../lib/ip.ts'
import { block, toRouterMap, toSet } from './nft-syntax.ts'
import { INSIDE_RANGES, IPV6_STAND_IN, OUTSIDER_TAG, ROUTER_STAND_IN } from './outsiders.ts'
import type { NetworkRouter, PortHolder, PortTable } from './port-route.ts'

const TAG = `ip dscp set ${OUTSIDER_TAG}`

export const renderOutsiders = ({ holders, networks }: PortTable): string[] => [
  ...(holders.length > 0 ? renderTagging(holders) : []),
  ...(networks.length > 0 ? [renderReturn(networks)] : []),
]

const matchPorts = ({ ports }: PortHolder, end: 'published' | 'target'): string =>
  `meta l4proto . th dport ${toSet(ports.map((port) => `${port.protocol} . ${port[end]}`))}`

/**
 * Docker's proxy connects anew for an IPv6 client, and nothing ties that connection to the client. So all of
 * its connections to a holder count as those of outsiders while one is sending packets to that holder's ports.
 */
const renderTagging = (holders: readonly PortHolder[]): string[] => {
  const chain = (name: string, hook: string, rule: (holder: PortHolder, set: string) => string) =>
    block(`chain ${name}`, [
      `type ${hook}`,
      ...holders.map((holder, index) => rule(holder, `@ipv6_outsiders${index}`)),
    ])
  return [
    ...holders.map((_, index) =>
      block(`set ipv6_outsiders${index}`, [
        'type inet_proto',
        'flags dynamic, timeout',
        'timeout 10s',
        'size 8',
      ]),
    ),
    chain(
      'tag_ipv4',
      'filter hook prerouting priority mangle',
      (holder) =>
        `ct state new ${matchPorts(holder, 'published')} ip saddr != ${toSet(INSIDE_RANGES[4])} fib daddr type local ${TAG}`,
    ),
    chain(
      'note_ipv6',
      'filter hook input priority mangle',
      (holder, set) =>
        `ip6 saddr != ${toSet(INSIDE_RANGES[6])} iifname != "lo" ${matchPorts(holder, 'published')} update ${set} { meta l4proto }`,
    ),
    chain(
      'tag_ipv6',
      'filter hook output priority mangle',
      (holder, set) =>
        `ct state new ip daddr ${normalizeIp(holder.address)} ${matchPorts(holder, 'target')} meta l4proto ${set} ${TAG}`,
    ),
    chain(
      'stand_in',
      'nat hook postrouting priority srcnat - 1',
      ({ address }) =>
        `ip dscp ${OUTSIDER_TAG} ip daddr ${normalizeIp(address)} fib saddr type local snat ip to ${IPV6_STAND_IN}`,
    ),
  ]
}

/** A replica sends its answer to its gateway. The tag tells the router to put the stand-in back. */
const renderReturn = (networks: readonly NetworkRouter[]): string =>
  block('chain to_router', [
    'type filter hook prerouting priority raw',
    `ip saddr ${ROUTER_STAND_IN} notrack`,
    `ip daddr ${ROUTER_STAND_IN} ip daddr set ip saddr map ${toRouterMap(networks)} ${TAG} notrack`,
  ])
