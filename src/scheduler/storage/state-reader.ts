import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import { isServiceKey } from '../../spec/service/schema.ts'
import { createStateDecoder, serviceCodec } from '../codec.ts'
import type { ClusterState } from '../state.ts'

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
