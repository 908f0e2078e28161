// Converts between the field names of `state.ts` and those that the first release stored.
import type {
  Claim,
  ClaimPhase,
  HostRecord,
  HostSpec,
  MoveRequest,
  PublishedPortsStatus,
  ServiceRecord,
} from '../state.ts'
import { STORED_PHASES } from '../stored-records.ts'

/** Maps in-memory names to stored names. */
type StoredNames<Name extends string> = Partial<Record<Name, string>>

export type Fields = Readonly<Record<string, unknown>>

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

export const convertService = fieldSwapper<ServiceRecord>({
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

export const convertHost = (host: Fields): Fields =>
  swapHostFields({
    ...host,
    ports: mapValues(host['ports'], convertPorts),
    claims: mapValues(host['claims'], convertClaim),
  })

export const convertHostSpec = fieldSwapper<HostSpec>({ forgottenUntil: 'forgotten' })

export const convertMove = fieldSwapper<MoveRequest>({ claimedAt: 'born' })
