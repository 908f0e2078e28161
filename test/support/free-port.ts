import { type FreePortOptions, holdPort } from '../../src/network/advertise/listen-ports.ts'

/** Below the range that the kernel uses for outgoing connections. */
export const randomPort = (): number => 15_000 + Math.floor(Math.random() * 16_000)

/** The port that `holdPort` finds, released again. */
export const firstFree = async (first: number, options?: FreePortOptions): Promise<number> => {
  const { port, release } = await holdPort(first, options)
  release()
  return port
}

/**
 * A port of 127.0.0.1 that is free for TCP and UDP. It is not chosen by the kernel: another test's connection
 * could get such a port next, or could just have used it, which blocks it for a minute.
 */
export const freePort = (): Promise<number> =>
  firstFree(randomPort(), { host: '127.0.0.1', udp: true })
