// Reads and writes the records of `release.ts`. An invalid record counts as absent.
import * as v from 'valibot'
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { isServiceKey } from '../../spec/service/schema.ts'
import {
  type KeptSpec,
  KeptSpecSchema,
  type Release,
  ReleaseSchema,
  type ServiceHistory,
} from './release.ts'

const HISTORY_KEY = /^(release|release-spec)\/([^/]+\/[^/]+)\/([\w.-]{1,128})$/

type MutableHistory = { releases: Release[]; specs: Map<string, KeptSpec> }

type HistoryItem = { serviceKey: string } & (
  | { type: 'release'; release: Release }
  | { type: 'spec'; version: string; kept: KeptSpec }
)

export const putRelease = (table: Table, serviceKey: string, { id, ...record }: Release): void =>
  table.put(`release/${serviceKey}/${id}`, record)

export const deleteRelease = (table: Table, serviceKey: string, { id }: Release): void =>
  table.put(`release/${serviceKey}/${id}`, undefined)

/** Undefined deletes it. */
export const putKeptSpec = (
  table: Table,
  serviceKey: string,
  version: string,
  kept: KeptSpec | undefined,
): void => table.put(`release-spec/${serviceKey}/${version}`, kept)

export const isHistoryEntry = ({ key }: TableEntry): boolean => key.startsWith('release')

/** Returns a function that gives the histories in a table by service key. It decodes an entry once. */
export const createHistoryDecoder = () => {
  const cache = new WeakMap<TableEntry, HistoryItem | undefined>()
  return (entries: readonly TableEntry[]): Map<string, ServiceHistory> => {
    const histories = new Map<string, MutableHistory>()
    for (const entry of entries) {
      if (entry.value === undefined || !isHistoryEntry(entry)) continue
      if (!cache.has(entry)) cache.set(entry, decodeEntry(entry))
      const item = cache.get(entry)
      if (!item) continue
      const history: MutableHistory = histories.get(item.serviceKey) ?? {
        releases: [],
        specs: new Map(),
      }
      histories.set(item.serviceKey, history)
      if (item.type === 'release') history.releases.push(item.release)
      else history.specs.set(item.version, item.kept)
    }
    for (const { releases } of histories.values()) releases.sort(oldestFirst)
    return histories
  }
}

const decodeEntry = ({ key, value }: TableEntry): HistoryItem | undefined => {
  const [, kind, serviceKey = '', id = ''] = HISTORY_KEY.exec(key) ?? []
  if (!isServiceKey(serviceKey)) return undefined
  if (kind === 'release') {
    return v.is(ReleaseSchema, value)
      ? { serviceKey, type: 'release', release: { ...value, id } }
      : undefined
  }
  return v.is(KeptSpecSchema, value) && value.spec.version === id
    ? { serviceKey, type: 'spec', version: id, kept: value }
    : undefined
}

const oldestFirst = (a: Release, b: Release): number =>
  a.number - b.number || (a.at ?? 0) - (b.at ?? 0) || (a.id < b.id ? -1 : 1)
