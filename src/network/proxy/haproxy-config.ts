/*
 * Renders the configuration of the node's proxy, HAProxy. The frontend `names` takes connections to
 * virtual addresses, and the frontend `hosts` takes TLS connections from the proxies of other nodes.
 */

import {
  type HaproxyBackend,
  type ProxySpec,
  SNI_SUFFIX,
  TUNNEL_SNI,
  tlsOptions,
  toHaproxyBackends,
} from './haproxy-backends.ts'

// Idle connections stay open for days, as they would without a proxy. TCP keepalive finds dead
// peers.
const DEFAULTS_SECTION = `defaults
  mode tcp
  timeout connect 1s
  timeout client-hs 30s
  timeout client 24d
  timeout server 24d
  option clitcpka
  option srvtcpka
  srvtcpka-idle 10s
  srvtcpka-intvl 5s
  srvtcpka-cnt 4
  option splice-auto
  retries 3
  option redispatch 1
  balance roundrobin
`

/** The file is `fixed` + `names`. A change in `fixed` always needs a reload. */
type HaproxyConfig = {
  fixed: string
  names: string
  backends: readonly HaproxyBackend[]
  servesOtherHosts: boolean
}

/**
 * A connection to a dead member moves on after a second. `controlSocket` is HAProxy's admin socket.
 */
export const renderHaproxyConfig = (spec: ProxySpec, controlSocket: string): HaproxyConfig => {
  const backends = toHaproxyBackends(spec)
  const names = [
    'frontend names',
    spec.isSocketActivated ? `  bind fd@3 # port ${spec.port}` : `  bind 127.0.0.1:${spec.port}`,
    ...(spec.serviceAddress ? [`  bind ${spec.serviceAddress}:${spec.port}`] : []),
    ...backends.flatMap(({ name, to }) => {
      if (!to) return []
      const port = to.port === undefined ? '' : ` { dst_port ${to.port} }`
      return `  use_backend ${name} if { dst ${to.ip} }${port}`
    }),
    ...backends.flatMap(backendLines),
  ]
  // The cache of sessions would take 5 MB from the start. TLS 1.3 resumes by tickets, without it.
  const global = `global
  user serfforward
  group serfforward
  fd-hard-limit 20000
  tune.bufsize 32768
  tune.ssl.cachesize 0
  ssl-default-bind-ciphersuites TLS_AES_128_GCM_SHA256
  stats socket ${controlSocket} mode 600 level admin
${spec.certificateId ? `  description ${spec.certificateId}\n` : ''}`
  const hosts = hostsFrontendLines(spec)
  return {
    servesOtherHosts: hosts.length > 0,
    fixed: `${global}${DEFAULTS_SECTION}${joinLines(hosts)}`,
    names: joinLines(names),
    backends,
  }
}

const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('')

/** Both add up to ten seconds. */
const RETRY_LINES = { local: ['  timeout connect 250ms', '  retries 40'], remote: ['  retries 10'] }

const backendLines = ({ name, servers, waits }: HaproxyBackend): string[] => [
  `backend ${name}`,
  ...(waits ? RETRY_LINES[waits] : []),
  ...[...servers].map(([id, server]) => `  server ${id} ${server}`),
]

/** Other hosts request a Compose service with the SNI `PORT-SERVICE.port.serfnode`. */
const SERVICE_ROUTING_LINES = [
  '  tcp-request session set-dst-port ssl_fc_sni,field(1,-.)',
  '  use_backend here-%[ssl_fc_sni,field(2,-.)]',
]

/** Runtime updates leave alone the backends whose names begin with `own_`. */
const hostsFrontendLines = ({ served, certificate, serviceAddress }: ProxySpec): string[] => {
  if (!served || !certificate || (served.ports.length === 0 && !serviceAddress)) return []
  const { host, port, address, ports, tunnelSocket } = served
  const bind = host.includes(':') ? `${host}:${port} v4v6` : `${host}:${port}`
  return [
    'frontend hosts',
    `  bind ${bind} ${tlsOptions(certificate)} ssl-min-ver TLSv1.3`,
    // For a dead client whose address is not the one that it advertised, as behind NAT.
    ...['idle 10s', 'intvl 5s', 'cnt 4'].map((setting) => `  clitcpka-${setting}`),
    ...ports.map(
      (target) => `  use_backend own_${target} if { ssl_fc_sni ${target}${SNI_SUFFIX} }`,
    ),
    ...(tunnelSocket ? [`  use_backend own_tunnel if { ssl_fc_sni ${TUNNEL_SNI} }`] : []),
    ...(serviceAddress ? SERVICE_ROUTING_LINES : []),
    ...(tunnelSocket ? ['backend own_tunnel', `  server s unix@${tunnelSocket}`] : []),
    ...ports.flatMap((target) => [`backend own_${target}`, `  server s ${address}:${target}`]),
  ]
}
