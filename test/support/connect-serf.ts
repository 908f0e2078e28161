import { connectSerf as connect } from '../../src/drivers/serf/client.ts'

/** As the agent connects, but with time for a serf that gets no processor for a while. */
export const connectSerf: typeof connect = (options) => connect({ timeoutMs: 60_000, ...options })
