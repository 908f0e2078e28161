import { connectSerf as connect } from '../../src/drivers/serf/client.ts'

/** Connects like the agent, but with a long timeout for a Serf that is starved of processor time. */
export const connectSerf: typeof connect = (options) => connect({ timeoutMs: 60_000, ...options })
