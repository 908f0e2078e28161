import { connect, isIP } from 'node:net'

/** `host:port`, an IPv6 address in brackets. */
export const joinHostPort = (host: string, port: number): string =>
  isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`

/** What `joinHostPort` joined; `port` is NaN where there is none. */
export const splitHostPort = (address: string): { host: string; port: number } => {
  const [, host = address, port = Number.NaN] = /^(.*):(\d+)$/.exec(address) ?? []
  return { host: host.replace(/^\[|\]$/g, ''), port: Number(port) }
}

/** Whether an IP address leads to its own host only. */
export const isLoopback = (ip = ''): boolean => ip.startsWith('127.') || ip === '::1'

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
