import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey, splitServiceKey } from '../../lib/replica-key.ts'
import { isServiceKey } from '../../spec/service/schema.ts'
import { withScheduledRuns } from '../jobs/scheduled-runs.ts'
import { createHistoryDecoder, isHistoryEntry } from '../releases/history-codec.ts'
import type { ClusterState, VersionVector } from '../state.ts'
import type { RecordCodec } from './define-record.ts'
import {
  autoscaleCodec,
  custodyCodec,
  handoverCodec,
  handoverDoneCodec,
  hostCodec,
  hostSpecCodec,
  moveCodec,
  noticeCodec,
  runLogCodec,
  scheduleCodec,
  serviceCodec,
  volumeCodec,
} from './kinds.ts'

/** Returns a function that decodes the table. It looks at the tombstones only when they have changed. */
export const createStateReader = (table: Pick<Table, 'records' | 'tombstones'>) => {
  const decodeState = createStateDecoder()
  let tombstones = table.tombstones()
  let deletedProjects = listProjects(tombstones)

  return (): ClusterState => {
    if (tombstones !== table.tombstones()) {
      tombstones = table.tombstones()
      deletedProjects = listProjects(tombstones)
    }
    const state = decodeState(table.records())
    return { ...state, projects: new Set([...state.projects, ...deletedProjects]) }
  }
}

const listProjects = (entries: readonly TableEntry[]): Set<string> => {
  const { prefix } = serviceCodec
  const serviceKeys = entries.flatMap(({ key }) =>
    key.startsWith(prefix) ? key.slice(prefix.length) : [],
  )
  return new Set(serviceKeys.filter(isServiceKey).map((key) => projectOfKey(key)))
}

/**
 * Returns a function that decodes a whole table. An invalid record counts as absent. Each entry is
 * decoded once, so an unchanged record keeps its identity, which callers use to detect changes.
 */
export const createStateDecoder = () => {
  const cache = new WeakMap<TableEntry, unknown>()
  const decodeHistories = createHistoryDecoder()

  const decodeAll = <Decoded>(
    entries: readonly TableEntry[],
    { prefix, decode }: RecordCodec<Decoded, never>,
  ): Map<string, Decoded> => {
    const records = new Map<string, Decoded>()
    for (const entry of entries) {
      if (!entry.key.startsWith(prefix)) continue
      if (!cache.has(entry)) cache.set(entry, decode(entry.value))
      const decoded = cache.get(entry) as Decoded | undefined
      if (decoded) records.set(entry.key.slice(prefix.length), decoded)
    }
    return records
  }

  return (entries: readonly TableEntry[]): ClusterState => {
    // Sorted, so that every host iterates in the same order and reaches the same decisions.
    const sorted = entries
      .filter((entry) => !isHistoryEntry(entry))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
    const { prefix } = serviceCodec
    const services = sorted.filter(
      ({ key }) => key.startsWith(prefix) && isServiceKey(key.slice(prefix.length)),
    )
    const hostSpecs = decodeAll(sorted, hostSpecCodec)
    // A host that had not heard of a removal may have passed on a newer record of the removed one.
    const hosts = [...decodeAll(sorted, hostCodec)].filter(([id]) => !hostSpecs.get(id)?.removed)
    const schedules = decodeAll(sorted, scheduleCodec)
    return {
      services: withScheduledRuns(decodeAll(services, serviceCodec), schedules),
      projects: new Set(services.map(({ key }) => splitServiceKey(key.slice(prefix.length))[0])),
      hosts: new Map(hosts),
      hostSpecs,
      moves: decodeAll(sorted, moveCodec),
      notices: decodeAll(sorted, noticeCodec),
      runLogs: decodeAll(sorted, runLogCodec),
      volumes: decodeAll(sorted, volumeCodec),
      custody: {
        handovers: [...decodeAll(sorted, handoverCodec).values()],
        done: new Set(decodeAll(sorted, handoverDoneCodec).keys()),
        hosts: decodeAll(sorted, custodyCodec),
      },
      schedules,
      autoscalers: decodeAll(sorted, autoscaleCodec),
      histories: decodeHistories(entries),
    }
  }
}

/** Also reads a tombstone, which `ClusterState` leaves out. */
export const readVersionVector = (table: Table, serviceKey: string): VersionVector => {
  const stored = table.get(serviceCodec.key(serviceKey))?.value ?? {}
  const { wishes = {} } = stored as { wishes?: VersionVector }
  return wishes
}
