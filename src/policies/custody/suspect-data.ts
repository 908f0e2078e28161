// A database that is being initialized, or cannot open its files, must not replace a good copy. Pure.

import { usesVolume } from '../../scheduler/custody/handovers.ts'
import type { StandbySeries } from '../../scheduler/custody/records.ts'
import type { ClusterView } from '../../scheduler/view.ts'

const listUserReports = ({ slots }: ClusterView, { volumes }: StandbySeries) =>
  slots
    .filter(
      (slot) =>
        !slot.run &&
        slot.service.spec.standby &&
        volumes.some((volume) => usesVolume(slot, volume)),
    )
    .map(({ serviceKey, owner }) => ({ service: serviceKey, ...owner?.claim.report }))

/**
 * Remembers a failure beyond `down`, and a crash loop also beyond a stop. An orderly stop may itself
 * look like a failure for a moment, or fail a health check.
 */
export const trackFailing = (
  view: ClusterView,
  series: StandbySeries,
): StandbySeries['failing'] => {
  const [users, previous] = [listUserReports(view, series), series.failing]
  const crashing = users.find(({ serves, status }) => status?.crash_loop && serves !== 'ready')
  if (crashing) return { service: crashing.service, isCrashLoop: true }
  const isOver = users.every(
    ({ serves, status }) =>
      serves === 'ready' ||
      status?.state === 'done' ||
      (status?.state === 'stopped' && !previous?.isCrashLoop),
  )
  if (isOver) return users.length > 0 ? undefined : previous
  const failed = users.find(
    ({ status }) => status?.state === 'failed' || status?.health?.status === 'unhealthy',
  )
  return previous ?? (failed && { service: failed.service, isCrashLoop: false })
}

/** Why the data may be broken. */
export const findSuspicion = (view: ClusterView, series: StandbySeries): string | undefined => {
  const unready = listUserReports(view, series).find(
    ({ serves, status }) =>
      serves !== 'ready' && !['done', 'stopped', 'paused'].includes(status?.state ?? ''),
  )
  if (unready) return `${unready.service} is not ready`
  const failing = trackFailing(view, series)
  return failing && `${failing.service} was failing when it last ran`
}
