/** Ports of the host that lead straight to replicas on it, in one IP family. */
export type PortRoute = {
  protocol: 'tcp' | 'udp' | 'sctp'
  /** The one address of the host at which they are published. Absent: all but the loopback. */
  address?: string
  ports: readonly { published: number; target: number }[]
  /** At least one, and all of the same family. */
  backends: readonly string[]
  /** The service has more than one replica that serves, on any host. */
  hasAlternative: boolean
}
