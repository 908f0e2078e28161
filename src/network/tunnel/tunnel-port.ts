import type { Docker } from '../../drivers/docker/client.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs } from '../../lib/time.ts'
import {
  describeForwarderFailure,
  ensurePortForwarder,
  PORT_FORWARDER_FILTER,
  type PortForwarderSpec,
  removePortForwarder,
} from './port-forwarder.ts'

/** The outcome of the last attempt to open the port. */
type TunnelPortStatus = { port: number; startedAt?: string; problem?: string }

type TunnelPortOptions = {
  docker: Docker
  /** Starts the node's listeners, which last until the signal aborts. */
  listen(signal: AbortSignal): Promise<void>
  forwarder: Omit<PortForwarderSpec, 'port'>
  /** An earlier node may have left one. Otherwise a host without peers never calls the engine. */
  mayHaveForwarder: boolean
  onChange(): void
  log: Logger
}

const RETRY = { firstMs: 500, maxMs: 30_000 }
/** In case the event of the forwarder's exit was missed. */
const CHECK_INTERVAL_MS = 600_000

/** Keeps the host's UDP port open while it is wanted: runs the port forwarder and the node's listeners. */
export const createTunnelPort = (options: TunnelPortOptions) => {
  const { docker, listen, forwarder, onChange, log } = options
  const wake = createWaker()
  /** Absent until the first call of `want`. */
  let wanted: { port: number | undefined } | undefined
  let status: TunnelPortStatus | undefined
  let mayHaveForwarder = options.mayHaveForwarder
  let listeners: AbortController | undefined
  let failures = 0

  const startListeners = async (): Promise<AbortController> => {
    const stop = new AbortController()
    const { signal } = stop
    await listen(signal).catch((error) => {
      stop.abort()
      throw error
    })
    // A forwarder that fails to start exits too, which must not cut the backoff short.
    const now = (): void => (failures === 0 ? wake.now() : undefined)
    void wakeOnDockerEvent({
      docker,
      event: 'die',
      label: PORT_FORWARDER_FILTER,
      wake: { now },
      log,
      signal,
    })
    return stop
  }

  const open = async (port: number, signal: AbortSignal): Promise<void> => {
    mayHaveForwarder = true
    try {
      listeners ??= await startListeners()
      status = {
        port,
        startedAt: await ensurePortForwarder(docker, { ...forwarder, port }, signal),
      }
    } catch (error) {
      status = { port, problem: describeForwarderFailure(port, error) }
      throw error
    } finally {
      if (!signal.aborted) onChange()
    }
  }

  const close = async (): Promise<void> => {
    listeners?.abort()
    listeners = undefined
    if (!mayHaveForwarder) return
    status = undefined
    onChange()
    await removePortForwarder(docker)
    mayHaveForwarder = false
  }

  return {
    /** Undefined closes the port. */
    want: (port: number | undefined): void => {
      if (wanted && wanted.port === port) return
      wanted = { port }
      wake.now()
    },
    status: (): TunnelPortStatus | undefined => status,
    /** The forwarder keeps running after the signal has aborted. */
    run: async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        try {
          if (wanted) await (wanted.port === undefined ? close() : open(wanted.port, signal))
          failures = 0
        } catch (error) {
          log.debug({ error: describeError(error) }, "could not open or close the tunnel's port")
          failures++
        }
        await wake.next(failures === 0 ? CHECK_INTERVAL_MS : backoffMs(failures - 1, RETRY), signal)
      }
      listeners?.abort()
    },
  }
}
