// How a container of the image runs the proxy. The other side is image/rootfs/usr/lib/serfnode/ingress-proxy.

const PROGRAM = '/usr/lib/serfnode/ingress-proxy'

/** Must be PID 1. It listens once it has a bundle. */
export const PROXY_COMMAND = [PROGRAM, 'run'] as const

/** Exits with 0 only when the bundle serves all new connections. */
export const PROXY_RELOAD_COMMAND = [PROGRAM, 'reload'] as const

/** Lets requests in flight finish. */
export const PROXY_STOP_SIGNAL = 'SIGUSR1'

export const PROXY_UID = 60_002

/** In the container. Firewall rules in `DOCKER-USER` see these, so they are the usual ones. */
export const PROXY_PORTS = { http: 80, https: 443 } as const

/** Not every engine lets a container bind these ports without a capability. */
export const PROXY_SYSCTLS = { 'net.ipv4.ip_unprivileged_port_start': '0' }

export const PROXY_BUNDLE = {
  path: '/tmp/ingress.bundle',
  uid: PROXY_UID,
  gid: PROXY_UID,
  mode: 0o600,
} as const
