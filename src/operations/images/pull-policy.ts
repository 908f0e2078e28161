// Decides from `pull_policy` whether an image is pulled.
import type { ImageInspect } from '../../drivers/docker/client.ts'
import { splitTag } from '../../drivers/docker/image-ref.ts'

export type PullPolicy =
  /** `default` is a file without a policy: `up` pulls what is missing, and `pull` everything. */
  | { type: 'default' | 'always' | 'never' | 'missing' | 'build' }
  | { type: 'refresh'; periodMs: number }

type PullCandidate = { ref: string; policy: PullPolicy }
type LocalImage = Pick<ImageInspect, 'Metadata'> | undefined

const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
}

const NAMED_PERIODS: Readonly<Record<string, string>> = { daily: '1d', weekly: '1w' }

const parsePeriodMs = (text: string): number =>
  [...text.matchAll(/([\d.]+)([wdhms])/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0),
    0,
  )

/** `refresh` takes its period from `pull_refresh_after`; without one it pulls only what is missing. */
export const parsePullPolicy = (text: string | undefined, refreshAfter?: string): PullPolicy => {
  if (text === undefined || text === 'policy') return { type: 'default' }
  if (text === 'always' || text === 'never' || text === 'build') return { type: text }
  const period =
    text === 'refresh' ? refreshAfter : (NAMED_PERIODS[text] ?? /^every_(.+)/.exec(text)?.[1])
  return period ? { type: 'refresh', periodMs: parsePeriodMs(period) } : { type: 'missing' }
}

/** Whether `up` pulls. An image that is named by its digest cannot become outdated. */
export const isPullDue = (
  { ref, policy }: PullCandidate,
  local: LocalImage,
  nowMs: number,
): boolean => {
  if (policy.type === 'never' || policy.type === 'build') return false
  if (policy.type === 'always' || !local) return true
  if (policy.type !== 'refresh' || ref.includes('@')) return false
  return nowMs - (Date.parse(local.Metadata?.LastTagTime ?? '') || 0) > policy.periodMs
}

/** Why `compose pull` leaves an image alone; undefined if it pulls. `latest` is expected to move. */
export const reasonToSkipPull = (
  { ref, policy }: PullCandidate,
  local: LocalImage,
): string | undefined => {
  if (policy.type === 'never' || policy.type === 'build') return `its pull policy is ${policy.type}`
  if (policy.type === 'missing' && local && splitTag(ref)[1] !== 'latest') return 'it is present'
  return undefined
}
