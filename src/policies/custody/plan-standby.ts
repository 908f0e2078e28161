// Which series of standby copies this host keeps up. Pure.

import { findActivity } from '../../scheduler/custody/activity.ts'
import {
  findProtection,
  findStandbyPolicy,
  listLinkedServices,
  listUsers,
  listVolumesOn,
} from '../../scheduler/custody/data-unit.ts'
import { currentGeneration, findHolder } from '../../scheduler/custody/handovers.ts'
import { findBindingPolicy } from '../../scheduler/custody/protection.ts'
import {
  type DataVolume,
  type StandbySeries,
  volumeNames,
} from '../../scheduler/custody/records.ts'
import { hasCopyVolumes } from '../../scheduler/custody/standby-series.ts'
import { quorumMargin } from '../../scheduler/liveness.ts'
import { volumeKey } from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import { isLost } from '../../scheduler/volumes/lost-volumes.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import type { StandbyPolicy } from '../../spec/service/standby.ts'
import { checkMovable, chooseTarget, mayKeepCopy } from './check-target.ts'
import { toFailure } from './refusals.ts'
import { trackFailing } from './suspect-data.ts'

/** Until the host of a new copy has listed its volumes. */
const LISTING_DELAY_MS = 10_000

const MIN_REST_MS = 60_000
const MAX_REST_MS = 3_600_000

type SeriesOrigin = { newId(): string; clock: number }

export const overlap = (a: readonly DataVolume[], b: readonly DataVolume[]): boolean =>
  a.some(({ name }) => volumeNames(b).includes(name))

/** Only the latest series of some volumes gets copies. Those before stay until it has one. */
export const listSuccessors = (
  all: readonly StandbySeries[],
  series: StandbySeries,
): StandbySeries[] =>
  all.slice(all.indexOf(series) + 1).filter(({ volumes }) => overlap(volumes, series.volumes))

export const planSeries = (
  view: ClusterView,
  current: readonly StandbySeries[],
  origin: SeriesOrigin,
): StandbySeries[] => {
  // The host of a replaced copy may be in the majority, and not know of that.
  const isReplaced = (series: StandbySeries): boolean =>
    quorumMargin(view.liveness) >= 0 && listSuccessors(current, series).some(({ copy }) => copy)
  let planned: StandbySeries[] = current
    .filter((series) => isWanted(series, view) && !isReplaced(series))
    .map((series) => ({ ...series, copy: reviewCopy(view, series, origin.clock) }))
    .map((series) => (hasLostVolume(series.volumes, view) ? { ...series, isEnded: true } : series))
  for (const volumes of listProtectedVolumes(view)) {
    const latest = planned.findLast((series) => overlap(series.volumes, volumes))
    const isSame =
      latest && !latest.isEnded && `${volumeNames(latest.volumes)}` === `${volumeNames(volumes)}`
    const choice = chooseStandbyHost(view, volumes, latest?.to)
    if (isSame && latest.to !== undefined && latest.to === choice.to) {
      // A service may have been renamed.
      planned = planned.map((series) => (series === latest ? { ...series, volumes } : series))
      continue
    }
    const { id, at } =
      isSame && latest.to === undefined ? latest : { id: origin.newId(), at: origin.clock }
    const generation = currentGeneration(view.state, volumes)
    const next = { id, at, volumes, generation, failing: latest?.failing, ...choice }
    planned = [...planned.filter((series) => series !== latest || series.to !== undefined), next]
  }
  return planned.map((series) => ({ ...series, failing: trackFailing(view, series) }))
}

/** Forgets a copy that has vanished, and that one is final once a service has run again. */
const reviewCopy = (
  view: ClusterView,
  series: StandbySeries,
  clock: number,
): StandbySeries['copy'] => {
  const { copy, volumes } = series
  if (!copy || (isUnlisted(view, series) && clock >= copy.takenAt + LISTING_DELAY_MS))
    return undefined
  if (!copy.isFinal) return copy
  const { isIdle, lastStopAt } = findActivity(view, view.self, volumes)
  return { ...copy, isFinal: isIdle && !isBehind(copy.takenAt, lastStopAt, clock) }
}

const isUnlisted = (view: ClusterView, series: StandbySeries): boolean =>
  isWorking(view, series.to) &&
  !view.state.hosts.get(series.to ?? '')?.isSyncing &&
  !hasCopyVolumes(view.state, series)

/** A stop in the future means that the clock was set back, and no copy could be later. */
const isBehind = (takenAt: number, lastStopAt: number, clock: number): boolean =>
  takenAt < lastStopAt && lastStopAt <= clock

/** How long until the next copy. It is due at once after a stop. */
export const findCopyDelay = (
  view: ClusterView,
  series: StandbySeries,
  policy: StandbyPolicy,
  clock: number,
): number => {
  const { copy, volumes } = series
  const { isIdle, lastStopAt } = findActivity(view, view.self, volumes)
  const [{ every }, restMs] = [policy, isIdle ? 0 : findRestAfterOverrun(series, policy, clock)]
  if (restMs > 0) return restMs
  if (!copy || (isIdle && !copy.isFinal) || isBehind(copy.takenAt, lastStopAt, clock)) return 0
  const intervalMs = isUnlisted(view, series) ? Math.min(every, LISTING_DELAY_MS) : every
  // A copy from the future means that the clock was set back.
  return copy.takenAt > clock ? 0 : Math.max(0, copy.takenAt + intervalMs - clock)
}

/** The same pause would fail again, so the services first run for ten times as long, and longer each time. */
const findRestAfterOverrun = (
  { overrun }: StandbySeries,
  { consistency, max_pause }: StandbyPolicy,
  clock: number,
): number => {
  if (consistency !== 'pause' || overrun?.maxPause !== max_pause || overrun.at > clock) return 0
  const firstMs = Math.max(MIN_REST_MS, 10 * max_pause)
  const restMs = Math.min(Math.max(firstMs, MAX_REST_MS), firstMs * 2 ** (overrun.count - 1))
  return overrun.at + restMs - clock
}

/** A series outlasts `down` for as long as its volumes do. */
const isWanted = (
  { volumes, generation }: StandbySeries,
  { self, state }: ClusterView,
): boolean => {
  if (generation !== currentGeneration(state, volumes)) return false
  return listUsers(state, volumes).length > 0
    ? findBindingPolicy(state, self, volumes) !== undefined
    : volumes.some(({ name }) => state.volumes.has(volumeKey(self, name)))
}

const hasLostVolume = (volumes: readonly DataVolume[], { self, state }: ClusterView): boolean =>
  volumes.some(({ name }) => {
    const record = state.volumes.get(volumeKey(self, name))
    return record ? isLost(record) : !state.hosts.get(self)?.data.includes(name)
  })

/** A job's slot stays on the host of its last run, also when its volume has gone to another. */
const listJobsWithHandedData = ({ self, state }: ClusterView): string[] =>
  [...state.services].flatMap(([serviceKey, { spec, deleting }]) =>
    !deleting &&
    isJob(spec) &&
    spec.placement.volumes.some((name) => findHolder(state, name) === self)
      ? serviceKey
      : [],
  )

/** The sets of volumes here that ask for a copy, and that a replica has used or a job has received by a handover. */
const listProtectedVolumes = (view: ClusterView): DataVolume[][] => {
  const { self, state, slots } = view
  const haveRunHere = slots.flatMap(({ serviceKey, owner }) =>
    owner?.host === self && owner.claim.report?.hasRun ? serviceKey : [],
  )
  const units = new Map<string, string[]>()
  for (const serviceKey of [...haveRunHere, ...listJobsWithHandedData(view)]) {
    const names = state.services.get(serviceKey)?.spec.placement.volumes ?? []
    if (!names.some((name) => findProtection(state, name)?.standby)) continue
    const services = listLinkedServices(state, [serviceKey])
    units.set(`${services}`, services)
  }
  return [...units.values()]
    .map((services) => listVolumesOn(state, services, self))
    .filter((volumes) => volumes.length > 0 && !hasLostVolume(volumes, view))
}

/** A host that is only down or drained keeps the copy: it may be back sooner than a new one is made. */
const chooseStandbyHost = (
  view: ClusterView,
  volumes: readonly DataVolume[],
  current: string | undefined,
): Pick<StandbySeries, 'to' | 'error' | 'steps'> => {
  const { self, state, liveness } = view
  const services = listUsers(state, volumes)
  const named = findStandbyPolicy(state, volumes)?.host
  // After a promotion the named host has the data itself.
  const wanted = named === state.hosts.get(self)?.name ? undefined : named
  const candidates = [...state.hosts].flatMap(([id, { name }]) =>
    name === (wanted ?? name) && liveness.get(id) !== 'left' ? id : [],
  )
  const isKept =
    current !== undefined &&
    candidates.includes(current) &&
    mayKeepCopy(state, services, self, current)
  if (isKept) return { to: current }
  const error =
    candidates.length === 0 ? `there is no host ${wanted}` : checkMovable(state, services)
  return error ? toFailure(error) : chooseTarget(view, services, candidates)
}
