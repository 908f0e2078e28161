// Brings each service's history in line with its record. Any host does that, from the records alone,
// so the history is also right after edits by hosts that keep none.
import type { Table } from '../../cluster/store/table.ts'
import { isOneOffSpec, isSystemSpec } from '../../spec/service/service-spec.ts'
import { inferReleases } from '../migrations/inferred-releases.ts'
import { serviceCodec } from '../records/kinds.ts'
import { groupByService, type Slot } from '../slots.ts'
import type { ClusterState, ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { deleteRelease, putKeptSpec, putRelease } from './history-codec.ts'
import { findCurrent, findLineage, historyOf } from './lineage.ts'
import { advanceOutcomes } from './outcomes.ts'
import type { KeptSpec, Release, ServiceHistory } from './release.ts'
import { findSpecChanges, findSurplusReleases, REMOVED_HISTORY_MS } from './retention.ts'

type HistoryChanges = {
  written: readonly Release[]
  deleted: readonly Release[]
  specs: readonly (readonly [version: string, kept: KeptSpec | undefined])[]
}

/** Returns whether a record changed. */
export const updateHistories = (table: Table, { state, slots }: ClusterView): boolean => {
  const index = table.index()
  const slotsByService = groupByService(slots)
  for (const serviceKey of new Set([...state.services.keys(), ...state.histories.keys()])) {
    const service = state.services.get(serviceKey)
    if (service && (isOneOffSpec(service.spec) || isSystemSpec(service.spec))) continue
    const { written, deleted, specs } =
      service && !service.deleting
        ? followService(serviceKey, service, state, {
            slots: slotsByService.get(serviceKey) ?? [],
            editedAt: table.get(serviceCodec.key(serviceKey))?.epoch,
          })
        : closeHistory(historyOf(state, serviceKey), Math.round(table.now()))
    for (const release of written) putRelease(table, serviceKey, release)
    for (const release of deleted) deleteRelease(table, serviceKey, release)
    for (const [version, kept] of specs) putKeptSpec(table, serviceKey, version, kept)
  }
  return table.index() !== index
}

const followService = (
  serviceKey: string,
  service: ServiceRecord,
  state: ClusterState,
  { slots, editedAt }: { slots: readonly Slot[]; editedAt: number | undefined },
): HistoryChanges => {
  const history = historyOf(state, serviceKey)
  const { releases } = history
  const isRecorded = findCurrent(findLineage(releases, service), service) !== undefined
  return {
    written: [
      ...advanceOutcomes(releases, service, slots),
      ...(isRecorded ? [] : inferReleases(serviceKey, service, state, editedAt)),
    ],
    deleted: findSurplusReleases(releases, service),
    specs: findSpecChanges(history, service),
  }
}

/** `down` deletes the specs, which hold the secrets. */
const closeHistory = ({ releases, specs }: ServiceHistory, clock: number): HistoryChanges => {
  const newest = releases.at(-1)
  const removedAt = newest?.removedAt
  return {
    written: newest && removedAt === undefined ? [{ ...newest, removedAt: clock }] : [],
    deleted:
      removedAt !== undefined && clock - removedAt > REMOVED_HISTORY_MS
        ? releases
        : findSurplusReleases(releases, undefined),
    specs: [...specs.keys()].map((version) => [version, undefined]),
  }
}
