/** The default ports of the HTTP API and of Consul's. Replicas use these whatever the node's are. */
export const [API_PORT, CONSUL_PORT] = [7380, 8500]
export const CONSUL_DNS_PORT = 8600

/** The name at which a replica with `x-serfnode.api` reaches the node of its host. */
export const NODE_API_NAME = 'serfnode.serf'

/** Where that node listens for replicas. Its proxy passes their connections here. */
export const REPLICA_API_ADDRESS = '127.0.0.4'
