import {
  type HaproxyBackend,
  type ProxySpec,
  SNI_SUFFIX,
  tlsOptions,
  toHaproxyBackends,
} from './haproxy-backends.ts'

// A connection that says nothing for days is a right one: the ends decide, as without a forwarder. One whose
// other end is gone is found by the kernel.
const HEAD = `defaults
  mode tcp
  timeout connect 1s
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

/** The configuration of HAProxy: what can only be changed by a reload, and the names, which come after it. */
export type HaproxyConfig = { fixed: string; names: string; backends: readonly HaproxyBackend[] }

/**
 * A connection that meets a dead member waits for a second and goes to the next one. `control` is the path
 * of HAProxy's own socket.
 */
export const renderHaproxyConfig = (forwarding: ProxySpec, control: string): HaproxyConfig => {
  const backends = toHaproxyBackends(forwarding)
  const names = [
    'frontend names',
    `  bind 127.0.0.1:${forwarding.port}`,
    ...(forwarding.serviceAddress
      ? [`  bind ${forwarding.serviceAddress}:${forwarding.port}`]
      : []),
    ...backends.flatMap(({ name, to }) => {
      if (!to) return []
      const port = to.port === undefined ? '' : ` { dst_port ${to.port} }`
      return `  use_backend ${name} if { dst ${to.ip} }${port}`
    }),
    ...backends.flatMap(backendLines),
  ]
  const global = `global
  user serfforward
  group serfforward
  fd-hard-limit 20000
  tune.bufsize 32768
  ssl-default-bind-ciphersuites TLS_AES_128_GCM_SHA256
  stats socket ${control} mode 600 level admin
`
  return {
    fixed: `${global}${HEAD}${lines(servedLines(forwarding))}`,
    names: lines(names),
    backends,
  }
}

const lines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('')

/** Ten seconds in all. */
const PATIENCE = { near: ['  timeout connect 250ms', '  retries 40'], far: ['  retries 10'] }

const backendLines = ({ name, servers, waits }: HaproxyBackend): string[] => [
  `backend ${name}`,
  ...(waits ? PATIENCE[waits] : []),
  ...[...servers].map(([id, server]) => `  server ${id} ${server}`),
]

/** Another host asks for `PORT-SERVICE.port.serfnode`. */
const FOR_SERVICES = [
  '  tcp-request session set-dst-port ssl_fc_sni,field(1,-.)',
  '  use_backend here-%[ssl_fc_sni,field(2,-.)]',
]

const servedLines = ({ served, certificate, serviceAddress }: ProxySpec): string[] => {
  if (!served || !certificate || (served.ports.length === 0 && !serviceAddress)) return []
  const { host, port, address, ports } = served
  const place = host.includes(':') ? `${host}:${port} v4v6` : `${host}:${port}`
  return [
    'frontend hosts',
    `  bind ${place} ${tlsOptions(certificate)} ssl-min-ver TLSv1.3`,
    ...ports.map((one) => `  use_backend own_${one} if { ssl_fc_sni ${one}${SNI_SUFFIX} }`),
    ...(serviceAddress ? FOR_SERVICES : []),
    ...ports.flatMap((one) => [`backend own_${one}`, `  server s ${address}:${one}`]),
  ]
}
