// Converts an entry of the top-level `networks` to the definition that hosts create it from.
import { normalizeIp } from '../../../lib/ip.ts'
import { HOST_BINDING_OPTION } from '../../service/host-ports.ts'
import type { NetworkDefinition } from '../../service/networking.ts'
import type { ComposeNetwork, ComposeProject } from '../model.ts'

/**
 * By Docker's name: the networks that the project uses as they are, because another project or
 * another program made them. An `external` network that is missing here belongs to one host.
 */
export type ExistingNetworks = ReadonlyMap<string, ExistingNetwork>

export type ExistingNetwork = Pick<NetworkDefinition, 'scope' | 'internal'> & {
  /** Its `host_binding_ipv4`. */
  hostBinding?: string | undefined
}

export const toNetworkDefinition = (
  project: ComposeProject,
  key: string,
  existing: ExistingNetworks,
): NetworkDefinition => {
  const network = project.networks?.[key] ?? { name: `${project.name}_${key}` }
  const { name, attachable, enable_ipv4, enable_ipv6, ipam = {} } = network
  if (network.external || existing.has(name)) {
    const { scope = 'host', internal = false, hostBinding } = existing.get(name) ?? {}
    const options: Record<string, string> = hostBinding
      ? { [HOST_BINDING_OPTION]: hostBinding }
      : {}
    return { name, scope, external: true, driver: 'bridge', internal, labels: {}, options }
  }
  const pool = network['x-serfnode']?.subnet_pool ?? project['x-serfnode']?.subnet_pool
  return {
    name,
    scope: canSpanHosts(network) ? 'cluster' : 'host',
    external: false,
    driver: engineDriver(network),
    internal: network.internal ?? false,
    ...(attachable && { attachable }),
    ...(enable_ipv4 !== undefined && { enable_ipv4 }),
    ...(enable_ipv6 !== undefined && { enable_ipv6 }),
    // Compose also adopts a network without the labels that have its hash and its version.
    labels: {
      ...network.labels,
      'com.docker.compose.project': project.name,
      'com.docker.compose.network': key,
    },
    options: network.driver_opts ?? {},
    ...(Object.keys(ipam).length > 0 && { ipam: toIpam(ipam) }),
    ...(pool !== undefined && { subnet_pool: pool }),
  }
}

/** An overlay needs Swarm, and a routed bridge does the same job. */
export const engineDriver = ({ driver = 'bridge' }: ComposeNetwork): string =>
  driver === 'overlay' ? 'bridge' : driver

/** The router needs a bridge with IPv4 addresses that Serfnode assigns. */
export const canSpanHosts = (network: ComposeNetwork): boolean =>
  engineDriver(network) === 'bridge' &&
  (network.ipam?.driver ?? 'default') === 'default' &&
  network.enable_ipv4 !== false &&
  !HOST_BOUND_OPTIONS.some(([option, value]) =>
    value.test(network.driver_opts?.[`com.docker.network.bridge.${option}`] ?? ''),
  )

/** With these, containers cannot reach the router, or the host's LAN has a say in their addresses. */
const HOST_BOUND_OPTIONS = [
  ['enable_icc', /^(0|f|false)$/i],
  ['inhibit_ipv4', /^(1|t|true)$/i],
  ['gateway_mode_ipv4', /^(routed|isolated)$/],
] as const

const toIpam = ({
  config = [],
  ...rest
}: NonNullable<ComposeNetwork['ipam']>): NonNullable<NetworkDefinition['ipam']> => ({
  ...rest,
  config: config.map(({ aux_addresses, ...addresses }) => ({
    ...normalizeAll(addresses),
    ...(aux_addresses && { aux_addresses: normalizeAll(aux_addresses) }),
  })),
})

const normalizeAll = (addresses: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(addresses).map(([key, text]) => [key, normalizeIp(text)]))
