// Which records of a host's file may be used when some of them are damaged.
import type { EntryFilter, TableEntry } from '../../cluster/store/entry.ts'
import { projectOfKey, replicaService } from '../../lib/replica-key.ts'
import { findKind } from './find-kind.ts'
import { hostCodec, serviceCodec } from './kinds.ts'

/**
 * Leaves out invalid records, so that the peers' copies replace them. A project that has lost a
 * service is left out as a whole: the replicas of an unknown project are left alone, whereas those
 * of an unknown service are removed.
 */
export const keepUsableEntries: EntryFilter = (entries, isIntact) => {
  const valid = entries.filter(isValid)
  if (isIntact && valid.length === entries.length) return entries
  const keys = new Set(valid.map(({ key }) => key))
  const expected = [
    ...entries.map(({ key }) => key).filter((key) => key.startsWith(serviceCodec.prefix)),
    ...valid.flatMap(listClaimedServices).map(serviceCodec.key),
  ]
  const incomplete = new Set(expected.filter((key) => !keys.has(key)).map(projectOf))
  return valid.filter(
    ({ key }) => !findKind(key)?.needsWholeProject || !incomplete.has(projectOf(key)),
  )
}

/** A kind of record that this version does not know is passed on. */
const isValid = (entry: TableEntry): boolean => {
  const { key, value } = entry
  const kind = findKind(key)
  if (!kind || kind.isKeptIfInvalid || value === undefined || kind.isTombstone?.(value)) return true
  return kind.isValid(entry)
}

const listClaimedServices = ({ key, value }: TableEntry): string[] => {
  const host = key.startsWith(hostCodec.prefix) ? hostCodec.decode(value) : undefined
  return Object.keys(host?.claims ?? {}).map(replicaService)
}

const projectOf = (key: string): string => projectOfKey(key.slice(key.indexOf('/') + 1))
