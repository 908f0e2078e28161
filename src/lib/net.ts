import { connect, isIP } from 'node:net'

/** `host:port`, with an IPv6 address in brackets. */
export const joinHostPort = (host: string, port: number): string =>
  isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`

/** The inverse of `joinHostPort`. `port` is NaN if there is none. */
export const splitHostPort = (address: string): { host: string; port: number } => {
  const [, host = address, port = Number.NaN] = /^(.*):(\d+)$/.exec(address) ?? []
  return { host: host.replace(/^\[|\]$/g, ''), port: Number(port) }
}

export const isLoopback = (ip = ''): boolean => ip.startsWith('127.') || ip === '::1'

/**
 * Whether a TCP connection to `address` (`ip:port`) succeeds within `ms`. Sends nothing and never
 * rejects: an invalid address gives false.
 */
export const canConnectTcp = (
  address: string,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> =>
  new Promise((resolve) => {
    const { host, port } = splitHostPort(address)
    // The address comes from a token or a file, so it may be anything.
    const isPort = Number.isInteger(port) && port >= 1 && port <= 65_535
    if (!isPort || signal?.aborted) return resolve(false)
    const socket = connect({ host, port })
    const end = (isConnected: boolean): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
      socket.destroy()
      resolve(isConnected)
    }
    const onAbort = (): void => end(false)
    // Not the socket's own timeout, which starts only after name resolution.
    const timer = setTimeout(() => end(false), ms)
    signal?.addEventListener('abort', onAbort, { once: true })
    socket.once('connect', () => end(true))
    socket.once('error', () => end(false))
  })
