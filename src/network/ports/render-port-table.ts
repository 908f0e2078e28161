// Renders the nftables table in the host's namespace that preserves a client's address. It acts just
// before Docker's own rules; whatever it leaves alone goes on to the container that holds the port.
//
// The table must cope with a dead replica by itself, because the node may be away. A connection's
// first SYN is tracked for only a second, so the client's repeated SYN passes the NAT chains again.
// It is recognized by its sequence number, and goes to the next replica. If there is none, or that
// one is silent too, it goes to the forwarder.

import { type IpFamily, ipFamily, normalizeIp } from '../../lib/ip.ts'
import { block, toRouterMap, toSet } from './nft-syntax.ts'
import type { PortRoute, PortTable } from './port-route.ts'
import { renderOutsiders } from './render-outsiders.ts'

const FAMILIES = [4, 6] as const
const IP = { 4: 'ip', 6: 'ip6' } as const
const ICMP = { 4: 'icmp', 6: 'icmpv6' } as const

const NAT_PRIORITY = 'dstnat - 1'
const SYN = 'tcp sport . tcp sequence'
/** Only the entry of a first SYN expires this soon. */
const IS_FIRST_TRY = 'ct status dnat ct status & assured == 0 ct expiration <= 1s'

const HEX = [...'0123456789abcdef']
/** Docker names a bridge after the network's id. The host's own, such as `br-lan`, must not match. */
const DOCKER_BRIDGES = ['docker*', ...HEX.flatMap((a) => HEX.map((b) => `br-${a}${b}*`))]

/**
 * The content of the table, or '' if none is needed. `bridges` are those of Docker's bridges that
 * have a name of the user's choice.
 */
export const renderPortTable = (table: PortTable, bridges: readonly string[]): string =>
  [...renderRoutes(table.routes, bridges), ...renderOutsiders(table)].join('\n')

const renderRoutes = (all: readonly PortRoute[], bridges: readonly string[]): string[] => {
  if (all.length === 0) return []
  const routes = all.filter(({ backends }) => backends.length > 0)
  const mostBackends = Math.max(0, ...routes.map(({ backends }) => backends.length))
  const synSets = ['retried', ...Array.from({ length: mostBackends }, (_, i) => `tried${i}`)]
  const hairpins = renderHairpins(all)
  return [
    block('ct timeout first_try', ['protocol tcp', 'policy = { syn_sent: 1 }']),
    block('ct timeout second_try', ['protocol tcp', 'policy = { syn_sent: 2 }']),
    ...synSets.map((name) =>
      block(`set ${name}`, [`typeof ${SYN}`, 'flags dynamic, timeout', 'timeout 8s', 'size 65535']),
    ),
    ...FAMILIES.flatMap((family) => backendSets(routes, family)),
    ...routes.flatMap(routeObjects),
    block('chain ports', [
      'ip daddr 127.0.0.0/8 return',
      'ip6 daddr { ::1, fe80::/10 } return',
      ...routes.map((route, index) => `${matchRoute(route, index)} goto route${index}`),
    ]),
    block('chain prerouting', [
      `type nat hook prerouting priority ${NAT_PRIORITY}`,
      ...(hairpins?.dnat ?? []),
      // Docker's firewall separates its bridges, so other containers go through Docker's own proxy.
      ...[DOCKER_BRIDGES, ...bridges.filter(isInterfaceName).map((name) => [name])].map(
        (names) => `iifname { ${names.map((name) => `"${name}"`).join(', ')} } return`,
      ),
      'fib daddr type local jump ports',
    ]),
    block('chain output', [
      `type nat hook output priority ${NAT_PRIORITY}`,
      'fib daddr type local jump ports',
    ]),
    ...hideFailures(),
    ...(hairpins ? hairpinChains(hairpins) : []),
  ]
}

const hairpinChains = ({ masquerade, guard }: { masquerade: string; guard: string }): string[] => [
  block('chain hairpin_source', ['type nat hook postrouting priority srcnat - 1', masquerade]),
  ...['prerouting', 'output'].map((hook) =>
    block(`chain hairpin_${hook}`, [`type filter hook ${hook} priority mangle`, guard]),
  ),
]

const isInterfaceName = (name: string): boolean => /^[\w.-]{1,15}$/.test(name)

const familyOf = ({ backends: [first = ''] }: PortRoute): IpFamily => ipFamily(first)

/** The script that sets the table ends the flows to addresses that have left `udp4` and `udp6`. */
const backendSets = (routes: readonly PortRoute[], family: IpFamily): string[] => {
  const set = (name: string, isMember: (route: PortRoute) => boolean): string => {
    const members = routes.filter((route) => familyOf(route) === family && isMember(route))
    const addresses = [...new Set(members.flatMap(({ backends }) => backends.map(normalizeIp)))]
    const elements = addresses.length > 0 ? [`elements = { ${addresses.join(', ')} }`] : []
    return block(`set ${name}${family}`, [`type ipv${family}_addr`, ...elements])
  }
  return [
    set('udp', ({ protocol }) => protocol === 'udp'),
    set('replaceable', ({ protocol, hasAlternative }) => protocol === 'tcp' && hasAlternative),
  ]
}

const matchRoute = (route: PortRoute, index: number): string => {
  const family = familyOf(route)
  const destination = route.address
    ? `${IP[family]} daddr ${normalizeIp(route.address)}`
    : `meta nfproto ipv${family}`
  return `${destination} ${route.protocol} dport @published${index}`
}

const routeObjects = (route: PortRoute, index: number): string[] => {
  const { protocol, ports, backends } = route
  const targets = backends.map((backend) => {
    const address = familyOf(route) === 6 ? `[${normalizeIp(backend)}]` : normalizeIp(backend)
    return `dnat ${IP[familyOf(route)]} to ${address} : ${protocol} dport map @targets${index}`
  })
  const inTurn = (action: (turn: number) => string): string[] =>
    targets.map((_, turn) => {
      const left = targets.length - turn
      return `${left > 1 ? `numgen inc mod ${left} 0 ` : ''}${action(turn)}`
    })
  const firstTries = inTurn(
    (turn) => `add @tried${turn} { ${SYN} } ct timeout set "first_try" ${targets[turn]}`,
  )
  return [
    block(`set published${index}`, [
      'type inet_service',
      `elements = { ${ports.map(({ published }) => published).join(', ')} }`,
    ]),
    block(`map targets${index}`, [
      'type inet_service : inet_service',
      `elements = { ${ports.map(({ published, target }) => `${published} : ${target}`).join(', ')} }`,
    ]),
    block(`chain route${index}`, [
      ...(protocol === 'tcp' ? [...retries(targets), ...firstTries] : []),
      // TCP gets here only while the sets are full.
      ...inTurn((turn) => `meta l4proto ${protocol} ${targets[turn]}`),
    ]),
  ]
}

const retries = (targets: readonly string[]): string[] =>
  targets.length === 1
    ? [`${SYN} @tried0 return`]
    : [
        `${SYN} @retried return`,
        ...targets.map(
          (_, turn) =>
            `${SYN} @tried${turn} add @retried { ${SYN} } ct timeout set "second_try" ${targets[(turn + 1) % targets.length]}`,
        ),
      ]

/** A client that learns of a failed first try would give up instead of repeating its SYN. */
const hideFailures = (): string[] => {
  const dropIf = (match: string, family: IpFamily): string =>
    `${match} ${IS_FIRST_TRY} ct reply ${IP[family]} saddr @replaceable${family} drop`
  return [
    block('chain refusals', [
      'type filter hook prerouting priority mangle',
      ...FAMILIES.map((family) => dropIf('tcp flags & rst == rst ct direction reply', family)),
    ]),
    block('chain unreachables', [
      'type filter hook output priority mangle',
      ...FAMILIES.map((family) => dropIf(`${ICMP[family]} type destination-unreachable`, family)),
    ]),
  ]
}

// The host's part of ../topology/hairpins.ts.

/** The rules by chain. `guard` keeps everybody from calling the router's ports directly, as any kind of caller. */
const renderHairpins = (routes: readonly PortRoute[]) => {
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
