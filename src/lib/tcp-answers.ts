import { connect } from 'node:net'
import { splitHostPort } from './host-port.ts'

/**
 * Whether somebody takes a TCP connection at `address` (`ip:port`) within `ms`; nothing is sent.
 * Never rejects: what is no address answers nothing.
 */
export const canConnectTcp = (
  address: string,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> =>
  new Promise((resolve) => {
    const { host, port } = splitHostPort(address)
    // From a token or a file, so it may be anything.
    const isPort = Number.isInteger(port) && port >= 1 && port <= 65_535
    if (!isPort || signal?.aborted) return resolve(false)
    const socket = connect({ host, port })
    const end = (answer: boolean): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
      socket.destroy()
      resolve(answer)
    }
    const onAbort = (): void => end(false)
    // Not the socket's own: that begins only once a name was resolved.
    const timer = setTimeout(() => end(false), ms)
    signal?.addEventListener('abort', onAbort, { once: true })
    socket.once('connect', () => end(true))
    socket.once('error', () => end(false))
  })
