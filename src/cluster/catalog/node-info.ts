/** Maps container port and protocol to the advertised ports: `{ '5672/tcp': ['5672'] }`. */
export type Ports = Readonly<Record<string, readonly string[]>>

/**
 * A service as other nodes see it, in the "node info" format of the 2015 version that our JSON
 * files use too. Every port in `ports` is reachable at `service_ip`. `timestamp` is the start time
 * of the node's container in unix seconds.
 */
export type NodeInfo = Readonly<{
  /** The member name, `<name>.<6 hex>`. */
  id: string
  /** The node name. */
  name: string
  role: string
  ports: Ports
  serf_ip: string
  serf_port: string
  service_ip: string
  service_port: string
  timestamp: string
}>
