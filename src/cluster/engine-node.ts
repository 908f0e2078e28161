import { stripQuotes } from '../lib/strings.ts'

/** Another node on the engine of this one, as the engine lists it. */
export type EngineNode = {
  /** Of its container. */
  id: string
  names: readonly string[]
  isRunning: boolean
  /** Its container's own addresses; none on the host's network. */
  addresses: readonly string[]
  /** Another one after each start of the container, and when its address has changed. */
  key: string
}

/** What a node notes about itself for others to read; nothing of it is certain. */
export type NeighbourBootRecord = Partial<{
  cluster: string
  serf_ip: string
  serf_port: number
  /** When it started, unix seconds. */
  timestamp: string
  reach: string
}>

const VARIABLE = 'SERFNODE_CLUSTER='

/**
 * Whether the variables of a node's container name another cluster. Without the variable, a file in the
 * container may name it.
 */
export const namesOtherCluster = (cluster: string, variables: readonly string[]): boolean => {
  const given = variables.find((each) => each.startsWith(VARIABLE)) ?? VARIABLE
  const named = stripQuotes(given.slice(VARIABLE.length)).trim()
  return named !== '' && named !== cluster
}
