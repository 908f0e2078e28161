import { Agent, type AgentOptions } from 'node:http'
import type { Duplex } from 'node:stream'

/**
 * Makes its connections by `open` and, without `keepAlive`, ends each after its answer. Without an
 * agent `node:http` would keep them open for nobody.
 */
export const createHttpAgent = (open: () => Duplex, options: AgentOptions = {}): Agent =>
  Object.assign(new Agent(options), { createConnection: open })

/** The same for connections that take a while to be made. */
export const createAsyncHttpAgent = (
  open: () => Promise<Duplex>,
  options: AgentOptions = {},
): Agent =>
  Object.assign(new Agent(options), {
    createConnection: (_: unknown, done: (error: unknown, socket?: Duplex) => void): undefined => {
      open().then((socket) => done(null, socket), done)
    },
  })
