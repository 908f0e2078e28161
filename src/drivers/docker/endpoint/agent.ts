import { Agent, type AgentOptions } from 'node:http'
import { Duplex } from 'node:stream'

/**
 * An HTTP agent that gets its connections from `open`. Without `keepAlive` it closes each after its
 * response; with no agent at all, `node:http` would leave them open.
 */
export const createHttpAgent = (
  open: (options: { ALPNProtocols?: string[] }) => Duplex,
  options: AgentOptions = {},
): Agent => Object.assign(new Agent(options), { createConnection: open })

/** The same for connections that are opened asynchronously. */
export const createAsyncHttpAgent = (
  open: () => Promise<Duplex>,
  options: AgentOptions = {},
): Agent =>
  Object.assign(new Agent(options), {
    createConnection: (_: unknown, done: (error: unknown, socket?: Duplex) => void): undefined => {
      open().then((socket) => done(null, socket), done)
    },
  })

/** A stream with the methods that `node:http` calls on a socket. */
export class VirtualSocket extends Duplex {
  setTimeout(): this {
    return this
  }
  setKeepAlive(): this {
    return this
  }
  setNoDelay(): this {
    return this
  }
  ref(): this {
    return this
  }
  unref(): this {
    return this
  }
}
