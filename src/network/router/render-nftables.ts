import { contains } from '../../lib/ip.ts'
import { OUTSIDER_TAG, ROUTER_STAND_IN } from '../ports/outsiders.ts'
import { COUNTER_RULES, COUNTER_SETS } from './connection-counts.ts'
import { chain, ip, ruleForEachFamily } from './nft-syntax.ts'
import { renderBalancing } from './render-balancing.ts'
import { renderHairpins } from './render-hairpins.ts'
import { LINK_RANGE } from './router-config.ts'
import type { RouterLayout, Subnet } from './router-layout.ts'

const TUNNEL = '"wg0"'
const NEIGHBOR_DISCOVERY = 'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }'

/**
 * The router's table, as one transaction. Its chains and named sets are always the same and are only
 * emptied of rules, so no packet passes unfiltered, and connections and their retries go on.
 */
export const renderNftables = (layout: RouterLayout, allowsTable = false): string[] => [
  'table inet router',
  'flush table inet router',
  'table inet router {',
  ...[
    ...COUNTER_SETS,
    ...renderIsolation(layout),
    // The kernel refuses this rule to a rootless engine.
    ...renderOutsiderReturn(allowsTable ? layout.subnets : []),
    ...renderBalancing(layout),
    ...renderInput(layout),
    ...renderSourceNat(layout, renderHairpins(layout).snat),
    ...renderErrorSource(layout),
  ].map((line) => `  ${line}`),
  '}',
]

/** The `apply` script replaces this with the name of the interface that has the address. */
const interfaceOf = ({ interfaceAt }: Subnet): string => `"@${interfaceAt}@"`

const isAttached = ({ interfaceAt }: Subnet): boolean => interfaceAt !== undefined

const within = ({ cidr }: Subnet): string => `${ip(cidr)} saddr ${cidr} ${ip(cidr)} daddr ${cidr}`

/**
 * Each packet must stay within the subnet from which it came, so only a virtual address leads out of
 * one. This holds for replies too, because a connection that leaves its subnet gets a new source.
 */
const renderIsolation = ({ uplink, subnets }: RouterLayout): string[] => [
  ...chain('from_tunnel', [...subnets.map((subnet) => `${within(subnet)} accept`), 'drop']),
  ...chain('isolate', [
    'type filter hook prerouting priority raw',
    `iifname ${TUNNEL} goto from_tunnel`,
    `iifname ${interfaceOf(uplink)} ip daddr { ${uplink.router}, ${LINK_RANGE} } accept`,
    ...subnets
      .filter(isAttached)
      .map((subnet) => `iifname ${interfaceOf(subnet)} ${within(subnet)} accept`),
    'iifname "lo" accept',
    `${NEIGHBOR_DISCOVERY} accept`,
    'drop',
  ]),
  ...chain('forward', [
    'type filter hook forward priority filter',
    `iifname ${TUNNEL} oifname ${TUNNEL} drop`,
    `${NEIGHBOR_DISCOVERY} drop`,
    ...COUNTER_RULES.map((rule) => `iifname != ${TUNNEL} ${rule}`),
  ]),
]

/** The host has sent the answer to a stand-in here. Conntrack must see it as the replica wrote it. */
const renderOutsiderReturn = (subnets: readonly Subnet[]): string[] =>
  chain('outsider_return', [
    'type filter hook prerouting priority raw + 1',
    ...ruleForEachFamily(
      subnets.flatMap(({ interfaceAt }) => interfaceAt ?? []),
      (_, set) =>
        `ip dscp ${OUTSIDER_TAG} ip daddr ${set} ip daddr set ${ROUTER_STAND_IN} ip dscp set 0`,
    ),
  ])

/** What arrives here for a virtual address has found no backend. */
const renderInput = ({ uplink, subnets, virtual }: RouterLayout): string[] => [
  ...chain('refuse', ['meta l4proto tcp reject with tcp reset', 'reject']),
  ...chain('input', [
    'type filter hook input priority filter',
    'ct state established, related accept',
    'iifname "lo" accept',
    `${NEIGHBOR_DISCOVERY} accept`,
    'ct state invalid drop',
    'icmp type echo-request accept',
    'icmpv6 type echo-request accept',
    ...ruleForEachFamily(
      [uplink, ...subnets].filter(isAttached).map(({ router }) => router),
      (header, set) => `iifname != ${TUNNEL} ${header} daddr ${set} accept`,
    ),
    ...ruleForEachFamily(
      virtual.filter(({ backends }) => backends.length === 0).map(({ address }) => address),
      (header, set) => `${header} daddr ${set} goto refuse`,
    ),
    'drop',
  ]),
]

const renderSourceNat = (
  { uplink, subnets, masqueraded, outsiderBackends }: RouterLayout,
  hairpinRules: readonly string[],
): string[] => [
  ...chain(
    'to_tunnel',
    subnets.flatMap((subnet) => renderTransit(subnet, masqueraded)),
  ),
  ...chain('source_nat', [
    'type nat hook postrouting priority srcnat',
    `oifname ${TUNNEL} goto to_tunnel`,
    ...hairpinRules,
    ...ruleForEachFamily(
      outsiderBackends,
      (_, set) => `ip dscp ${OUTSIDER_TAG} ip daddr ${set} snat ip to ${ROUTER_STAND_IN}`,
    ),
    // A local backend would answer the client directly, from an address that the client did not call.
    ...[uplink, ...subnets]
      .filter(isAttached)
      .map(
        ({ cidr, router }) =>
          `ct status dnat ${ip(cidr)} daddr ${cidr} snat ${ip(cidr)} to ${router}`,
      ),
  ]),
]

/** Replies find their way back only to a source that the other host routes here. */
const renderTransit = ({ cidr, transit, hostLocal }: Subnet, masqueraded: string[]): string[] => {
  if (transit === undefined) return []
  const header = ip(cidr)
  const destinations = masqueraded.filter((address) => contains(cidr, address))
  return [
    ...[`!= ${cidr}`, ...hostLocal].map((source) => `daddr ${cidr} ${header} saddr ${source}`),
    ...(destinations.length > 0 ? [`daddr { ${destinations.join(', ')} }`] : []),
  ].map((match) => `${header} ${match} snat ${header} to ${transit}`)
}

/**
 * The other host accepts the router's "host unreachable" only from the transit address. Without it,
 * a call to a container that has exited would hang for minutes. NAT skips ICMP errors.
 */
const renderErrorSource = ({ subnets, remote }: RouterLayout): string[] =>
  chain('error_source', [
    'type filter hook output priority filter',
    ...subnets.flatMap((subnet) => {
      const { cidr, transit } = subnet
      if (transit === undefined || !remote.some((each) => each.subnet === subnet)) return []
      const header = ip(cidr)
      const isError = `${header === 'ip' ? 'icmp' : 'icmpv6'} type destination-unreachable`
      return `oifname ${TUNNEL} ${header} daddr ${cidr} ${isError} ${header} saddr set ${transit}`
    }),
  ])
