// Converts between the records that hosts store and replicate and the in-memory types of
// `state.ts`. Hosts of different releases share one table, so the stored format is fixed, and
// fields that this release does not know pass through unchanged. Only this file and
// `stored-records.ts` know stored names.

import * as v from 'valibot'
import { withValidHostNetwork, withValidMemberships } from '../addresses/stored-networks.ts'
import { HandoverDoneSchema, HandoverSchema, HostCustodySchema } from '../custody/records.ts'
import { AutoscaleRecordSchema, ScheduleRecordSchema } from '../policy-records.ts'
import type {
  Claim,
  ClaimPhase,
  ClusterNotice,
  HostRecord,
  HostSpec,
  MoveRequest,
  PublishedPortsStatus,
  RunLog,
  ServiceRecord,
  ServiceTombstone,
  VolumeRecord,
} from '../state.ts'
import {
  STORED_PHASES,
  StoredHostSchema,
  StoredHostSpecSchema,
  StoredMoveSchema,
  StoredNoticeSchema,
  StoredRunLogSchema,
  StoredServiceSchema,
  StoredVolumeSchema,
} from '../stored-records.ts'
import type { RecordCodec } from './define-record.ts'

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
