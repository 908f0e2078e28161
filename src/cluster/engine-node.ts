import { stripQuotes } from '../lib/strings.ts'

/** Another node on the same Docker engine. */
export type EngineNode = {
  /** The container id. */
  id: string
  names: readonly string[]
  isRunning: boolean
  /** The IP addresses of its container. Empty on the host network. */
  addresses: readonly string[]
  /** A cache key that changes when the container restarts or its address changes. */
  key: string
}

/** The boot.json of another node. It is not validated, so any field may be missing. */
export type NeighbourBootRecord = Partial<{
  cluster: string
  serf_ip: string
  serf_port: number
  /** The start time in unix seconds. */
  timestamp: string
  reach: string
}>

const CLUSTER_VARIABLE_PREFIX = 'SERFNODE_CLUSTER='

/**
 * Whether the environment of a node's container names another cluster. Without the variable this
 * returns false, although a file in the container may still name one.
 */
export const namesOtherCluster = (cluster: string, env: readonly string[]): boolean => {
  const assignment =
    env.find((variable) => variable.startsWith(CLUSTER_VARIABLE_PREFIX)) ?? CLUSTER_VARIABLE_PREFIX
  const name = stripQuotes(assignment.slice(CLUSTER_VARIABLE_PREFIX.length)).trim()
  return name !== '' && name !== cluster
}
