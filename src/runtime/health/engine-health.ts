// Decides from probes and reconciler passes whether the engine has an outage. Pure. Times are
// milliseconds of a monotonic clock.

/** Consecutive failures: when the first began, and its error. */
type Failures = { since: number; error: string }

export type EngineHealth = {
  probes?: Failures | undefined
  passes?: Failures | undefined
  /** The failures that led to the current outage. */
  outage?: Failures | undefined
}

/** Both calls of one probe have timed out. An engine that restarts is back sooner. */
const PROBE_OUTAGE_MS = 9_000
/** From here on nothing waits for the engine. A pass makes many calls, so it gets as long. */
const LASTING_OUTAGE_MS = 30_000

/** `error` is absent if the engine has answered. */
export const recordProbe = (
  health: EngineHealth,
  { startedAt, now, error }: { startedAt: number; now: number; error?: string | undefined },
): EngineHealth => {
  if (error === undefined) return { ...health, probes: undefined }
  const probes = health.probes ?? { since: startedAt, error }
  const outage = health.outage ?? (now - probes.since >= PROBE_OUTAGE_MS ? probes : undefined)
  return { ...health, probes, outage }
}

/** One stuck container can fail every pass while the probes succeed. */
export const recordFailedPass = (
  health: EngineHealth,
  error: string,
  now: number,
): EngineHealth => {
  const passes = health.passes ?? { since: now, error }
  const outage = health.outage ?? (now - passes.since >= LASTING_OUTAGE_MS ? passes : undefined)
  return { ...health, passes, outage }
}

/** Only a pass ends an outage, so that what was observed before it is never taken for current. */
export const recordObservation = ({ probes, outage }: EngineHealth): EngineHealth =>
  probes ? { probes, outage } : {}

export const isOutageLasting = ({ outage }: EngineHealth, now: number): boolean =>
  outage !== undefined && now - outage.since >= LASTING_OUTAGE_MS
