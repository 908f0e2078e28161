// Decides the number of replicas from their load. Pure.
import { type Autoscale, clampReplicas } from '../../spec/service/policies.ts'
import { formatGoDuration } from '../../spec/units.ts'

/** The load of all replicas together. `at` is in milliseconds of a monotonic clock. */
export type LoadSample = {
  at: number
  total: number
  /** Not all replicas worked, so the demand may have been higher. */
  isLowerBound: boolean
}

export type ScalingInput = {
  policy: Autoscale
  replicas: number
  /** Without a gap, and all at this number of replicas. The latest comes last. */
  samples: readonly LoadSample[]
  /** False while a replica has no host, or none from the last step has been ready. */
  canGrow: boolean
  wasAtMax: boolean
}

export type ScalingPlan = { step?: { to: number; reason: string }; isAtMax: boolean }

export const SAMPLE_INTERVAL_MS = 5_000
/** A shorter burst changes nothing. */
const SAMPLES_TO_GROW = 3
/** Nothing changes within this share of the target. */
const TOLERANCE = 0.1

export const planScaling = (input: ScalingInput): ScalingPlan => {
  const { policy, replicas, samples, canGrow, wasAtMax } = input
  const allowed = clampReplicas(replicas, policy)
  if (allowed !== replicas) {
    const reason = `the range is ${policy.min} to ${policy.max} replicas`
    return { step: { to: allowed, reason }, isAtMax: false }
  }
  const sustained = findSustainedLoad(samples)
  if (findNeed(sustained, input) > replicas) {
    // A step at most doubles, so that one wrong figure cannot fill the hosts.
    const to = Math.min(findNeed(sustained, input), policy.max, Math.max(4, 2 * replicas))
    if (!canGrow || to === replicas) return { isAtMax: replicas === policy.max }
    const reason = explain('at least', sustained, SAMPLES_TO_GROW * SAMPLE_INTERVAL_MS, input)
    return { step: { to, reason }, isAtMax: to === policy.max }
  }
  const peak = findPeakLoad(samples, policy.scale_down_after)
  if (findNeed(peak, input) >= replicas) return { isAtMax: wasAtMax && replicas === policy.max }
  const to = Math.max(findNeed(peak, input), policy.min, Math.ceil(replicas / 2))
  const reason = explain('at most', peak, policy.scale_down_after, input)
  return { ...(to < replicas && { step: { to, reason } }), isAtMax: false }
}

const findNeed = (total: number, { policy: { target }, replicas }: ScalingInput): number =>
  Math.abs(total / replicas / target - 1) <= TOLERANCE ? replicas : Math.ceil(total / target)

const findSustainedLoad = (samples: readonly LoadSample[]): number =>
  samples.length < SAMPLES_TO_GROW
    ? 0
    : Math.min(...samples.slice(-SAMPLES_TO_GROW).map(({ total }) => total))

/** Infinite until the samples cover the window, so a host that takes over waits for a whole one. */
const findPeakLoad = (samples: readonly LoadSample[], windowMs: number): number =>
  (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0) < windowMs ||
  samples.some(({ isLowerBound }) => isLowerBound)
    ? Number.POSITIVE_INFINITY
    : Math.max(...samples.map(({ total }) => total))

/** Keeps as many samples as cover the window. */
export const addSample = (
  samples: readonly LoadSample[],
  sample: LoadSample,
  { scale_down_after }: Autoscale,
): LoadSample[] => {
  const start = samples.findLastIndex(({ at }) => at <= sample.at - scale_down_after)
  return [...samples.slice(Math.max(0, start)), sample]
}

const explain = (
  bound: string,
  total: number,
  periodMs: number,
  { policy, replicas }: ScalingInput,
): string => {
  const each = Math.round((10 * total) / replicas) / 10
  const [load, target] =
    policy.metric === 'cpu'
      ? [`${each}% CPU`, `${policy.target}%`]
      : [`${each} connections`, policy.target]
  return `${bound} ${load} per replica for ${formatGoDuration(periodMs * 1e6)}; the target is ${target}`
}
