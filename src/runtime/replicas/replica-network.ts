/** The network of a host's node and its legacy replicas, and the uplink of its router. */
export const REPLICA_NETWORK = 'serfnode'
