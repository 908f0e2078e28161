// Turns samples of a host's load into a state that does not come and go. Pure. Times are
// milliseconds of a monotonic clock.

export type LoadSample = { isStrained: boolean; overload: string | undefined }

export type LoadState = {
  /** Until then the host waits longer for its engine and for health checks. */
  strainedUntil?: number | undefined
  /** The first and the last sample of the current overload. */
  samples?: { firstAt: number; lastAt: number } | undefined
  /** What the host reports. */
  overload?: { reason: string; measuredAt: number } | undefined
}

/** A container that starts, or a build step, is no overload. */
const REPORT_AFTER_MS = 10_000
/** What has queued up needs time too, and so does the next health check. */
const CALM_MS = 30_000
/** Each new figure is a change of the host's record, which all hosts fetch and save. */
const REFRESH_MS = 60_000

export const recordLoad = (state: LoadState, sample: LoadSample, now: number): LoadState => {
  const strainedUntil = sample.isStrained ? now + CALM_MS : state.strainedUntil
  const { samples, overload } = state
  if (sample.overload === undefined) {
    const lasts = overload && samples && now - samples.lastAt < CALM_MS
    return lasts ? { ...state, strainedUntil } : { strainedUntil }
  }
  const firstAt = samples?.firstAt ?? now
  const isDue = overload
    ? now - overload.measuredAt >= REFRESH_MS
    : now - firstAt >= REPORT_AFTER_MS
  return {
    strainedUntil,
    samples: { firstAt, lastAt: now },
    overload: isDue ? { reason: sample.overload, measuredAt: now } : overload,
  }
}

export const isStrainedAt = ({ strainedUntil = 0 }: LoadState, now: number): boolean =>
  now < strainedUntil
