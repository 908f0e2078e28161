import { connect, isIP } from 'node:net'
import { type Duplex, finished } from 'node:stream'

/** `host:port`, with an IPv6 address in brackets. The first `isIP` takes milliseconds. */
export const joinHostPort = (host: string, port: number): string =>
  host.includes(':') && isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`

/** The inverse of `joinHostPort`. `port` is NaN if there is none. */
export const splitHostPort = (address: string): { host: string; port: number } => {
  const [, host = address, port = Number.NaN] = /^(.*):(\d+)$/.exec(address) ?? []
  return { host: host.replace(/^\[|\]$/g, ''), port: Number(port) }
}

export const isLoopback = (ip = ''): boolean => ip.startsWith('127.') || ip === '::1'

/**
 * Passes bytes both ways until `client` has all of the output of `target`, or either is gone, and then
 * destroys both. Either may be gone already, at which `pipeline` would throw.
 */
export const joinStreams = (client: Duplex, target: Duplex): void => {
  const close = (): void => void [client.destroy(), target.destroy()]
  finished(client, { readable: false }, close)
  finished(target, { writable: false }, (error) => error && close())
  client.pipe(target).pipe(client)
}

/**
 * Whether a TCP connection to `address` (`ip:port`) succeeds within `ms`. Sends nothing and never
 * rejects: an invalid address gives false.
 */
export const canConnectTcp = async (
  address: string,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> => (await probeTcp(address, ms, signal)) === 'open'

type TcpProbeResult = 'open' | 'refused' | 'silent'

/** Like `canConnectTcp`, but tells a refusal, which shows that the machine runs, from no answer. */
export const probeTcp = (
  address: string,
  ms: number,
  signal?: AbortSignal,
): Promise<TcpProbeResult> =>
  new Promise((resolve) => {
    const { host, port } = splitHostPort(address)
    // The address comes from a token or a file, so it may be anything.
    const isPort = Number.isInteger(port) && port >= 1 && port <= 65_535
    if (!isPort || signal?.aborted) return resolve('silent')
    const socket = connect({ host, port })
    const end = (result: TcpProbeResult): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
      socket.destroy()
      resolve(result)
    }
    const onAbort = (): void => end('silent')
    // Not the socket's own timeout, which starts only after name resolution.
    const timer = setTimeout(() => end('silent'), ms)
    signal?.addEventListener('abort', onAbort, { once: true })
    socket.once('connect', () => end('open'))
    socket.once('error', ({ code }: NodeJS.ErrnoException) =>
      end(code === 'ECONNREFUSED' ? 'refused' : 'silent'),
    )
  })
