// What a host tells the others about the copies that it keeps: how old they are, and whether they
// would take over.

import { findStandbyPolicy } from '../../scheduler/custody/data-unit.ts'
import { hasOutlivedHost, isReplaced } from '../../scheduler/custody/orphaned-volumes.ts'
import type { HostCustody } from '../../scheduler/custody/records.ts'
import { listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import { listCopyVolumes, listStoredCopies } from '../../scheduler/custody/stored-copies.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { forgetVolumes } from '../../scheduler/volumes/volume-edits.ts'
import { checkTakeover, withoutHost } from './check-takeover.ts'
import type { CustodyContext } from './custody-context.ts'
import { type Absence, findFailoverObstacle } from './plan-failover.ts'
import type { VolumeTask } from './volume-tasks.ts'

/** By series: why its copy on this host would not take over from a lost host. */
export const listObstacles = (
  view: ClusterView,
  absences: ReadonlyMap<string, Absence>,
  clock: number,
): Pick<HostCustody, 'obstacles' | 'obstacleSteps'> => {
  const found = listCurrentSeries(view.state).flatMap((series) => {
    const copy = listStoredCopies(view.state).find(
      ({ id, to, services }) => id === series.id && to === view.self && services.length > 0,
    )
    if (!copy) return []
    const obstacle =
      checkTakeover(withoutHost(view, series.from), copy) ??
      findFailoverObstacle(view, series, absences.get(series.from)?.lostAt ?? clock)
    return obstacle ? { id: series.id, ...obstacle } : []
  })
  return {
    obstacles: Object.fromEntries(found.map(({ id, text }) => [id, text])),
    obstacleSteps: Object.fromEntries(found.map(({ id, steps }) => [id, steps])),
  }
}

/** In how many milliseconds the next copy on this host becomes too old for a failover. */
export const findNextExpiry = ({ self, state }: ClusterView, clock: number): number =>
  Math.min(
    ...listCurrentSeries(state)
      .flatMap(({ to, copy, volumes }) => {
        const failover = to === self && findStandbyPolicy(state, volumes)?.failover
        return failover && copy ? copy.takenAt + failover.max_loss + 1 - clock : []
      })
      .filter((ms) => ms > 0),
  )

/** No record has the time of a copy whose series has ended. Returns the tasks that read it from the disk. */
export const trackOutdatedCopies = (
  { edit, own, driver }: CustodyContext,
  { self, state }: ClusterView,
): VolumeTask[] => {
  const current = listCurrentSeries(state).map(({ id }) => id)
  const copies = listCopyVolumes(state).filter(
    ({ id, role, to }) => to === self && role === 'standby' && !current.includes(id),
  )
  const ids = [...new Set(copies.map(({ id }) => id))]
  edit(({ outdated = {} }) => ({
    outdated: Object.fromEntries(Object.entries(outdated).filter(([id]) => ids.includes(id))),
  }))
  return ids
    .filter((id) => own().outdated?.[id] === undefined)
    .map((id) => {
      const volumes = copies.flatMap((copy) => (copy.id === id ? copy.name : []))
      const run = async (): Promise<void> => {
        const takenAt = (await driver.findCopy(id, volumes)) ?? 0
        edit(({ outdated }) => ({ outdated: { ...outdated, [id]: takenAt } }))
      }
      return { key: `read ${id}`, volumes, run }
    })
}

/** Otherwise such a record would count again when the volume that has replaced it is deleted. */
export const forgetReplacedOrphans = ({ table }: CustodyContext, view: ClusterView): void =>
  forgetVolumes(
    table,
    view,
    (volume) => hasOutlivedHost(view.state, volume) && isReplaced(view.state, volume),
  )
