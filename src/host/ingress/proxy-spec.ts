import {
  PROXY_COMMAND,
  PROXY_PORTS,
  PROXY_STOP_SIGNAL,
  PROXY_SYSCTLS,
  PROXY_UID,
} from '../../network/ingress/proxy-command.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'
import { INGRESS_NETWORK, INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { NetworkDefinition } from '../../spec/service/networking.ts'
import type { SystemService } from './system-spec.ts'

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
