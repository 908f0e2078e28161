// How a container reaches the ingress proxy through its own host's ports. Docker's firewall separates its
// bridges, and Docker's own proxy would hide the caller. So the host's port table sends the connection to the
// router, at a port that stands for the kind of caller, and the router gives it a source address for that kind.
//
//   container ─> host:443 ─> router:8101 ─> proxy:443, from the export address of hairpin 0

import { serviceKeyOf } from '../../lib/replica-key.ts'
import { INGRESS_NETWORK, PROXY_SERVICE } from '../../spec/ingress/system-project.ts'
import { PROXY_PORTS } from '../ingress/proxy-command.ts'
import type { ProxyInput } from '../ingress/proxy-input.ts'
import type { HairpinRoutes } from '../ports/port-route.ts'
import type { RouterHairpins } from '../router/router-config.ts'
import type { RouterContext } from './router-context.ts'
import { selectBackends } from './select-endpoints.ts'
import type { Topology, TopologyEndpoint } from './topology.ts'

type HairpinContext = Pick<RouterContext, 'dockerIds' | 'exports'>

const FIRST_PORT = 8100

const hairpinKey = (index: number): string => `hairpin ${index}`

/** The trusted one is always the first, so that no change sends another caller to its ports. */
const listKinds = ({ hairpin }: Topology) => {
  const [main, ...others] = hairpin?.hostAddresses ?? []
  if (!hairpin || main === undefined) return []
  return [
    { hostAddress: main, isTrusted: true },
    ...others.map((called) => ({ hostAddress: called, called, isTrusted: false })),
    { hostAddress: main, isTrusted: false },
  ]
}

/** The keys that need an export address on the proxies' network. */
export const listHairpinKeys = (topology: Topology): string[] =>
  listKinds(topology).map((_, index) => hairpinKey(index))

const listLocalEndpoints = ({ services }: Topology, keys: readonly string[]): TopologyEndpoint[] =>
  services
    .filter((service) => keys.includes(serviceKeyOf(service)))
    .flatMap(({ endpoints }) => endpoints)
    .filter(({ location, oneOff }) => location === 'local' && !oneOff)

/** The parts of the proxy, the router and the port table. The last two need a proxy on this host. */
export const planHairpins = (
  topology: Topology,
  { dockerIds, exports }: HairpinContext,
): {
  proxy: NonNullable<ProxyInput['hairpins']>
  router?: RouterHairpins
  table?: HairpinRoutes
} => {
  const kinds = listKinds(topology).flatMap((kind, index) => {
    const source = exports[INGRESS_NETWORK]?.[hairpinKey(index)]
    const ports = Object.values(PROXY_PORTS).map((target, offset) => ({
      target,
      via: FIRST_PORT + 2 * index + offset,
    }))
    return source ? { ...kind, source, ports } : []
  })
  if (kinds.length === 0) return { proxy: [] }
  const [local] = selectBackends(listLocalEndpoints(topology, [PROXY_SERVICE]))
  const backend = local?.addresses[INGRESS_NETWORK]?.ipv4
  const networks = topology.networks
    .filter(({ name, isInternal }) => dockerIds.has(name) && !isInternal)
    .filter(({ name }) => name !== INGRESS_NETWORK)
    .map(({ subnet, gateway, router }) => ({ subnet, gateway: gateway.ipv4, router: router.ipv4 }))
  if (!backend || networks.length === 0) return { proxy: kinds }
  const clients = listLocalEndpoints(topology, topology.hairpin?.trustedServices ?? [])
    .flatMap(({ addresses }) => Object.values(addresses).map(({ ipv4 }) => ipv4))
    .sort()
  const rules = kinds.flatMap((kind) => {
    if (!kind.isTrusted) return kind
    return clients.length > 0 ? { ...kind, clients } : []
  })
  return { proxy: kinds, router: { backend, networks, kinds }, table: { networks, rules } }
}
