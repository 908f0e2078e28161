/** A request from the benchmark, as one line of JSON. The response is one line too. */
export type CrowdRequest = {
  /** Full nodes, or bare Serf agents from the same image. */
  kind: 'node' | 'serf'
  /** The timeout for the last RPC port to open, and again for convergence. */
  withinMs: number
  /** For nodes: the cluster token, which holds the address of the first node. */
  token: string
  /** For Serf agents: the gossip key in base64. */
  key: string
}

export type CrowdResult = {
  /** Seconds from the start of the first Serf agent until the last one listens for RPC. */
  upS: number
  /** Seconds from then until every member lists all others. Undefined after a timeout. */
  convergedS?: number
  /** The first few members that did not converge, each with the names that it is missing. */
  missing: string[]
}

export type CrowdResponse = 'ready' | CrowdResult | { failed: string }

/** The name and address of a member. Each has its own network namespace. */
export type CrowdSlot = { name: string; address: string }

export const GATEWAY = '10.199.255.254'

export const createSlots = (count: number): CrowdSlot[] =>
  Array.from({ length: count }, (_, index) => ({
    name: `n${index + 1}`,
    address: slotAddress(index),
  }))

export const slotAddress = (index: number): string => `10.199.${index >> 7}.${(index & 127) + 1}`
