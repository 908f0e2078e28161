// Which records of a host's file may be used when some of them are damaged.
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { EntryFilter } from '../../cluster/store/stored-table.ts'
import { replicaService, splitServiceKey } from '../../lib/replica-key.ts'
import { createHistoryDecoder } from '../releases/history-codec.ts'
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
import { SCHEDULER_RETENTION } from './retention.ts'

const CODECS = [
  serviceCodec,
  hostCodec,
  hostSpecCodec,
  moveCodec,
  noticeCodec,
  runLogCodec,
  volumeCodec,
  scheduleCodec,
  autoscaleCodec,
  custodyCodec,
  handoverCodec,
  handoverDoneCodec,
]
const HISTORY_KEY = /^release(-spec)?\//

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
  return valid.filter(({ key }) => !belongsToProject(key) || !incomplete.has(projectOf(key)))
}

/** A kind of record that this release does not know is passed on. */
const isValid = (entry: TableEntry): boolean => {
  const { key, value } = entry
  if (value === undefined) return true
  if (SCHEDULER_RETENTION.isTombstone(entry)) return true
  if (HISTORY_KEY.test(key)) return createHistoryDecoder()([entry]).size > 0
  const codec = CODECS.find(({ prefix }) => key.startsWith(prefix))
  return !codec || codec.decode(value) !== undefined
}

const listClaimedServices = ({ key, value }: TableEntry): string[] => {
  const host = key.startsWith(hostCodec.prefix) ? hostCodec.decode(value) : undefined
  return Object.keys(host?.claims ?? {}).map(replicaService)
}

const belongsToProject = (key: string): boolean =>
  key.startsWith(serviceCodec.prefix) || key.startsWith(runLogCodec.prefix)

const projectOf = (key: string): string => splitServiceKey(key.slice(key.indexOf('/') + 1))[0]
