import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import { isServiceKey } from '../../spec/service/schema.ts'
import { withScheduledRuns } from '../jobs/scheduled-runs.ts'
import { isHistoryEntry, toHistories } from '../releases/history-codec.ts'
import type { ClusterState, VersionVector } from '../state.ts'
import { readRecords } from './define-record.ts'
import {
  autoscaleCodec,
  conversionCodec,
  custodyCodec,
  handoverCodec,
  handoverDoneCodec,
  hostCodec,
  hostSpecCodec,
  keptSpecCodec,
  moveCodec,
  noticeCodec,
  protectionCodec,
  releaseCodec,
  routeCodec,
  runLogCodec,
  scheduleCodec,
  serviceCodec,
  volumeCodec,
} from './kinds.ts'

/** Returns a function that decodes the table. It looks at the tombstones only when they have changed. */
export const createStateReader = (table: Pick<Table, 'records' | 'tombstones'>) => {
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
  return new Set(serviceKeys.filter(isServiceKey).map(projectOfKey))
}

/** Returns a function that decodes a whole table. An invalid record counts as absent. */
export const createStateDecoder = () => decodeState

/** An unchanged record keeps its identity, which callers use to detect changes. */
const decodeState = (entries: readonly TableEntry[]): ClusterState => {
  // Sorted, so that every host iterates in the same order and reaches the same decisions.
  const sorted = entries
    .filter((entry) => !isHistoryEntry(entry))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
  const { prefix } = serviceCodec
  const services = sorted.filter(
    ({ key }) => key.startsWith(prefix) && isServiceKey(key.slice(prefix.length)),
  )
  const hostSpecs = readRecords(sorted, hostSpecCodec)
  // A host that had not heard of a removal may have passed on a newer record of the removed one.
  const hosts = [...readRecords(sorted, hostCodec)].filter(([id]) => !hostSpecs.get(id)?.removed)
  const schedules = readRecords(sorted, scheduleCodec)
  return {
    services: withScheduledRuns(readRecords(services, serviceCodec), schedules),
    projects: listProjects(services),
    hosts: new Map(hosts),
    hostSpecs,
    moves: readRecords(sorted, moveCodec),
    notices: readRecords(sorted, noticeCodec),
    runLogs: readRecords(sorted, runLogCodec),
    volumes: readRecords(sorted, volumeCodec),
    custody: {
      handovers: [...readRecords(sorted, handoverCodec).values()],
      done: new Set(readRecords(sorted, handoverDoneCodec).keys()),
      hosts: readRecords(sorted, custodyCodec),
      protections: readRecords(sorted, protectionCodec),
      conversions: readRecords(sorted, conversionCodec),
    },
    schedules,
    autoscalers: readRecords(sorted, autoscaleCodec),
    routes: readRecords(sorted, routeCodec),
    histories: toHistories(readRecords(entries, releaseCodec), readRecords(entries, keptSpecCodec)),
  }
}

/** Also reads a tombstone, which `ClusterState` leaves out. */
export const readVersionVector = (table: Table, serviceKey: string): VersionVector => {
  const stored = table.get(serviceCodec.key(serviceKey))?.value ?? {}
  const { wishes = {} } = stored as { wishes?: VersionVector }
  return wishes
}
