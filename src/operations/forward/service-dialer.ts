// Connects to a port of a service. It stays with one replica, and looks for another when that one fails.
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { type BridgeProcess, multiplex } from '../../connect/bridge/multiplex.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { deadlineSignal } from '../../lib/time.ts'

export type DialTarget = { name: string; bridge: BridgeProcess }

type DialerOptions = {
  /** The running replicas. Rejects if there is none. */
  findTargets(): Promise<DialTarget[]>
  signal: AbortSignal
}

/** `first` is the connection that has proved the route, until a caller takes it. */
type Route = { open(): Duplex; hasEnded: boolean; first?: Duplex | undefined }

/** Includes the start of a container on a busy host. */
const FIRST_CONNECT_MS = 30_000
const CONNECT_MS = 5_000
/** Each attempt starts a container, and a wrong port fails on all replicas. */
const MAX_ATTEMPTS = 3

export const createServiceDialer = ({
  findTargets,
  signal,
}: DialerOptions): (() => Promise<Duplex>) => {
  let current: Route | undefined
  let search: Promise<Route> | undefined

  const connect = async (route: Route, timeoutMs: number): Promise<Duplex> => {
    const channel = route.open().on('error', () => {})
    const deadline = deadlineSignal(timeoutMs, signal)
    await once(channel, 'connect', { signal: deadline }).catch((error: unknown) => {
      channel.destroy()
      throw deadline.aborted ? new CommandError('failed', 'its host does not answer') : error
    })
    return channel
  }

  const findRoute = async (): Promise<Route> => {
    const failures: string[] = []
    for (const { name, bridge } of (await findTargets()).slice(0, MAX_ATTEMPTS)) {
      signal.throwIfAborted()
      const route: Route = {
        hasEnded: false,
        open: multiplex(bridge, () => {
          route.hasEnded = true
        }),
      }
      try {
        route.first = await connect(route, FIRST_CONNECT_MS)
        return route
      } catch (error) {
        failures.push(`${name}: ${describeError(error)}`)
      }
    }
    throw new CommandError('failed', `connect to ${failures.join('; ')}`, {
      hint: 'give the TCP port on which the program listens inside its container, not a published one',
    })
  }

  return async () => {
    const known = current
    if (known && !known.hasEnded) {
      const channel = await connect(known, CONNECT_MS).catch(() => undefined)
      if (channel) return channel
      // Its open connections go on, since it may only be slow.
      if (current === known) current = undefined
    }
    search ??= findRoute().finally(() => {
      search = undefined
    })
    current = await search
    const { first } = current
    current.first = undefined
    return first ?? connect(current, FIRST_CONNECT_MS)
  }
}
