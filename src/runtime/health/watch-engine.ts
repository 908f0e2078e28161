// Probes a host's engine, and during an outage its replicas.
import { isDeepStrictEqual } from 'node:util'
import { createWaker, runTogether } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'
import {
  type EngineHealth,
  isOutageLasting,
  recordFailedPass,
  recordObservation,
  recordProbe,
} from './engine-health.ts'
import { createReplicaProbes, type ProbeTarget, type ProbeVerdicts } from './replica-probes.ts'

export type EngineOutage = {
  /** The first error. */
  reason: string
  isLasting: boolean
  verdicts: ProbeVerdicts
}

type WatchEngineOptions = {
  /** Rejects if the engine does not work. */
  probe(): Promise<void>
  targets(): readonly ProbeTarget[]
  canConnect(address: string): Promise<boolean>
  /** `outage()` may have changed. */
  onChange(): void
  /** The engine answers again, and the outage ends with the next observation. */
  onAnswer(): void
  log: Logger
  signal: AbortSignal
}

const RETRY_INTERVAL_MS = 1_000
/** The longest delay of a timer. */
const IDLE_MS = 2 ** 31 - 1

export const watchEngine = (options: WatchEngineOptions) => {
  const { targets, onChange, log } = options
  const replicas = createReplicaProbes(options.canConnect, Date.now)
  const outageBegan = createWaker()
  let health: EngineHealth = {}
  let outage: EngineOutage | undefined

  const update = (next: EngineHealth): void => {
    const isSame = next.outage === health.outage
    health = next
    if (isSame) return
    outage = next.outage && { reason: next.outage.error, isLasting: false, verdicts: new Map() }
    if (outage) log.warn({ error: outage.reason }, 'the Docker engine does not answer')
    else log.info({}, 'the Docker engine answers again')
    outageBegan.now()
    onChange()
  }

  const probeEngine = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      await pause(health.probes ? RETRY_INTERVAL_MS : alignedDelayMs(TICK_MS), signal)
      if (signal.aborted) return
      const startedAt = performance.now()
      const error = await options.probe().then(() => undefined, describeError)
      if (signal.aborted) return
      const hasRecovered = health.probes !== undefined && error === undefined
      update(recordProbe(health, { startedAt, now: performance.now(), error }))
      if (hasRecovered) options.onAnswer()
      if (!health.probes && !outage) await replicas.learn(targets())
    }
  }

  const probeReplicas = async (current: EngineOutage): Promise<void> => {
    const isLasting = isOutageLasting(health, performance.now())
    // One that is not ready may still be starting.
    const verdicts = await replicas.check(targets().filter((each) => each.isReady || isLasting))
    const next = { ...current, isLasting, verdicts }
    if (outage !== current || isDeepStrictEqual(next, current)) return
    outage = next
    onChange()
  }

  const followOutages = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      if (outage) await probeReplicas(outage)
      await outageBegan.next(outage ? RETRY_INTERVAL_MS : IDLE_MS, signal)
    }
  }

  return {
    outage: (): EngineOutage | undefined => outage,
    onObserved: (): void => update(recordObservation(health)),
    onPassFailed: (error: string): void =>
      update(recordFailedPass(health, error, performance.now())),
    run: (): Promise<void> => runTogether(options.signal, [probeEngine, followOutages]),
  }
}
