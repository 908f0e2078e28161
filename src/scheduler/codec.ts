// Converts between the records that hosts store and replicate and the in-memory types of
// `state.ts`. Hosts of different releases share one table, so the stored format is fixed, and
// fields that this release does not know pass through unchanged. Only this file and
// `stored-records.ts` know stored names.

import { isDeepStrictEqual } from 'node:util'
import * as v from 'valibot'
import type { TableEntry } from '../cluster/store/entry.ts'
import type { Table } from '../cluster/store/table.ts'
import { splitServiceKey } from '../lib/replica-key.ts'
import { isServiceKey } from '../spec/service/schema.ts'
import { withValidHostNetwork, withValidMemberships } from './addresses/stored-networks.ts'
import { HandoverDoneSchema, HandoverSchema, HostCustodySchema } from './custody/records.ts'
import { withScheduledRuns } from './jobs/scheduled-runs.ts'
import { AutoscaleRecordSchema, ScheduleRecordSchema } from './policy-records.ts'
import { createHistoryDecoder, isHistoryEntry } from './releases/history-codec.ts'
import type {
  Claim,
  ClaimPhase,
  ClusterNotice,
  ClusterState,
  HostRecord,
  HostSpec,
  MoveRequest,
  PublishedPortsStatus,
  RunLog,
  ServiceRecord,
  ServiceTombstone,
  VersionVector,
  VolumeRecord,
} from './state.ts'
import {
  STORED_PHASES,
  StoredHostSchema,
  StoredHostSpecSchema,
  StoredMoveSchema,
  StoredNoticeSchema,
  StoredRunLogSchema,
  StoredServiceSchema,
  StoredVolumeSchema,
} from './stored-records.ts'

/** Maps in-memory names to stored names. */
type StoredNames<Name extends string> = Partial<Record<Name, string>>

type Fields = Readonly<Record<string, unknown>>

/**
 * Exchanges each in-memory name with its stored name, so one function both encodes and decodes. A
 * newer host's field that happens to have an in-memory name is not mistaken for ours, and survives.
 */
const nameSwapper = <Name extends string>(names: StoredNames<Name>) => {
  const pairs = Object.entries(names) as [string, string][]
  const partners = new Map([...pairs, ...pairs.map(([a, b]) => [b, a] as const)])
  return (name: string): string => partners.get(name) ?? name
}

const fieldSwapper = <Type>(names: StoredNames<keyof Type & string>) => {
  const swap = nameSwapper(names)
  return (fields: Fields): Fields =>
    Object.fromEntries(Object.entries(fields).map(([name, value]) => [swap(name), value]))
}

const mapValues = (map: unknown, convert: (fields: Fields) => Fields): Fields =>
  Object.fromEntries(
    Object.entries(map as Record<string, Fields>).map(([key, value]) => [key, convert(value)]),
  )

const convertService = fieldSwapper<ServiceRecord>({
  versionVector: 'wishes',
  fileReplicas: 'inFile',
  converged: 'isProven',
  rollbackTarget: 'before',
  rollbackHome: 'homeBefore',
  lastStable: 'previous',
  isRollback: 'isBack',
  rolloutFailure: 'refused',
  deleting: 'isGoing',
})

const swapPhase = nameSwapper<ClaimPhase>(STORED_PHASES)

const swapClaimFields = fieldSwapper<Claim>({
  claimedAt: 'born',
  reason: 'why',
  revision: 'wish',
  report: 'copy',
})

const convertClaim = (claim: Fields): Fields =>
  swapClaimFields({ ...claim, phase: swapPhase(String(claim['phase'])) })

const convertPorts = fieldSwapper<PublishedPortsStatus>({ configHash: 'of', error: 'trouble' })

const swapHostFields = fieldSwapper<HostRecord>({
  proxyPort: 'forwarder',
  isSyncing: 'isWaking',
  dataUsedAt: 'used',
})

const convertHost = (host: Fields): Fields =>
  swapHostFields({
    ...host,
    ports: mapValues(host['ports'], convertPorts),
    claims: mapValues(host['claims'], convertClaim),
  })

const convertHostSpec = fieldSwapper<HostSpec>({ forgottenUntil: 'forgotten' })

const convertMove = fieldSwapper<MoveRequest>({ claimedAt: 'born' })

/** One kind of record. `name` is the record's key without the prefix. */
export type RecordCodec<Decoded, Encodable = Decoded> = {
  prefix: string
  key(name: string): string
  /** Undefined if the stored value is invalid. */
  decode(stored: unknown): Decoded | undefined
  encode(value: Encodable): unknown
}

const createCodec = <Decoded extends Fields, Encodable extends Fields = Decoded>(
  prefix: string,
  schema: v.GenericSchema,
  convert: (fields: Fields) => Fields,
  dropInvalidParts = (fields: Fields): Fields => fields,
): RecordCodec<Decoded, Encodable> => ({
  prefix,
  key: (name) => `${prefix}${name}`,
  decode: (stored) =>
    v.is(schema, stored) ? (dropInvalidParts(convert(stored as Fields)) as Decoded) : undefined,
  encode: convert,
})

export const serviceCodec = createCodec<ServiceRecord, ServiceRecord | ServiceTombstone>(
  'service/',
  StoredServiceSchema,
  convertService,
  withValidMemberships,
)
export const hostCodec = createCodec<HostRecord>(
  'host/',
  StoredHostSchema,
  convertHost,
  withValidHostNetwork,
)
export const hostSpecCodec = createCodec<HostSpec>('order/', StoredHostSpecSchema, convertHostSpec)
export const moveCodec = createCodec<MoveRequest>('move/', StoredMoveSchema, convertMove)
export const noticeCodec = createCodec<ClusterNotice>(
  'notice/',
  StoredNoticeSchema,
  (notice) => notice,
)
export const runLogCodec = createCodec<RunLog>('run/', StoredRunLogSchema, (log) => log)
export const volumeCodec = createCodec<VolumeRecord>('volume/', StoredVolumeSchema, (each) => each)

/** For a record that is stored as it is in memory. */
export const plainCodec = <Value extends Fields>(
  prefix: string,
  schema: v.GenericSchema<unknown, Value>,
): RecordCodec<Value> => createCodec<Value>(prefix, schema, (fields) => fields)

export const scheduleCodec = plainCodec('schedule/', ScheduleRecordSchema)
export const autoscaleCodec = plainCodec('autoscale/', AutoscaleRecordSchema)
export const handoverCodec = plainCodec('handover/', HandoverSchema)
export const handoverDoneCodec = plainCodec('handover-done/', HandoverDoneSchema)
export const custodyCodec = plainCodec('custody/', HostCustodySchema)

export const getRecord = <Decoded>(
  table: Pick<Table, 'get'>,
  codec: RecordCodec<Decoded, never>,
  name: string,
): Decoded | undefined => codec.decode(table.get(codec.key(name))?.value)

/** Writes only a change. Undefined removes the record. */
export const updateRecord = <Encodable>(
  table: Table,
  codec: RecordCodec<unknown, Encodable>,
  name: string,
  value: NoInfer<Encodable> | undefined,
  write: 'put' | 'amend' = 'put',
): void => {
  // As the peers get it: without undefined fields.
  const stored = value && JSON.parse(JSON.stringify(codec.encode(value)))
  const key = codec.key(name)
  if (isDeepStrictEqual(table.get(key)?.value, stored)) return
  if (write === 'put') table.put(key, stored)
  else table.amend(key, stored, 1)
}

export const putRecord = <Encodable>(
  table: Table,
  codec: RecordCodec<unknown, Encodable>,
  name: string,
  value: NoInfer<Encodable>,
): void => table.put(codec.key(name), codec.encode(value))

/** Also reads a tombstone, which `ClusterState` leaves out. */
export const readVersionVector = (table: Table, serviceKey: string): VersionVector => {
  const stored = table.get(serviceCodec.key(serviceKey))?.value ?? {}
  const { wishes = {} } = stored as { wishes?: VersionVector }
  return wishes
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
