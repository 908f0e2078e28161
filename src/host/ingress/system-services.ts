import {
  PROXY_COMMAND,
  PROXY_PORTS,
  PROXY_STOP_SIGNAL,
  PROXY_SYSCTLS,
  PROXY_UID,
} from '../../network/ingress/proxy-command.ts'
import { FLOATING_SCRIPT, FLOATING_SERVICE } from '../../scheduler/ingress/floating-address.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'
import { HEALTH_PATH, INGRESS_NETWORK, INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { NetworkDefinition } from '../../spec/service/networking.ts'
import type { SystemService } from './system-spec.ts'

/** What every host runs while a route exists. A new network gets its subnet from `pool`. */
export const listSystemServices = (settings: IngressSettings, pool?: string): SystemService[] => [
  toProxyService(settings, pool),
  ...listFloatingServices(settings),
]

export const toProxyService = (
  { ports, hasIpv6 }: IngressSettings,
  pool?: string,
): SystemService => ({
  name: 'proxy',
  inputs: `${ports.http} ${ports.https} ${hasIpv6}`,
  container: {
    Entrypoint: [...PROXY_COMMAND],
    User: `${PROXY_UID}:${PROXY_UID}`,
    StopSignal: PROXY_STOP_SIGNAL,
  },
  // The command must be PID 1, also on an engine whose default is an init.
  host: { Init: false, Sysctls: PROXY_SYSCTLS },
  listens: [PROXY_PORTS.http],
  networking: {
    // Other projects would reach a service on a default network.
    attachments: [{ network: toNetwork(hasIpv6, pool), is_default: false, aliases: [] }],
    addressing: 'virtual',
    ports: (['http', 'https'] as const).map((scheme) => ({
      target: PROXY_PORTS[scheme],
      protocol: 'tcp',
      published: String(ports[scheme]),
    })),
    links: [],
  },
})

const toNetwork = (hasIpv6: boolean, pool: string | undefined): NetworkDefinition => ({
  name: INGRESS_NETWORK,
  scope: 'cluster',
  external: false,
  driver: 'bridge',
  internal: false,
  ...(hasIpv6 && { enable_ipv6: true }),
  labels: { 'com.docker.compose.project': INGRESS_PROJECT, 'com.docker.compose.network': 'proxy' },
  options: {},
  ...(pool !== undefined && { subnet_pool: pool }),
})

/** None without `floating_address`. */
export const listFloatingServices = ({
  floatingAddress,
  ports,
}: IngressSettings): SystemService[] => {
  if (floatingAddress === undefined) return []
  const service: SystemService = {
    name: FLOATING_SERVICE,
    inputs: `${floatingAddress} ${ports.http}`,
    container: {
      Entrypoint: [FLOATING_SCRIPT, 'run', floatingAddress, `${ports.http}`, HEALTH_PATH],
      User: '0:0',
    },
    host: { NetworkMode: 'host', CapAdd: ['NET_ADMIN', 'NET_RAW'] },
    networking: { attachments: [], addressing: 'dnsrr', ports: [], links: [] },
    // Two scripts on one host would remove each other's address.
    in_place: true,
  }
  return [service]
}
