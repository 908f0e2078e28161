import { memoizeFrozen } from '../../lib/memoize.ts'
import { FIELD_VALIDATORS, type MemberField } from './fields.ts'
import { MEMBER_STATUSES, type Member, type MemberStatus, type ParsedMember } from './member.ts'
import type { IncompletePorts } from './more-ports.ts'
import type { NodeInfo } from './node-info.ts'

export type MemberCounts = Readonly<
  Record<MemberStatus, number> & {
    services: number
    /** The number of refused members, by invalid field. */
    refused: Readonly<Record<MemberField, number>>
  }
>

/** An immutable view of the cluster at one moment. */
export type CatalogSnapshot = Readonly<{
  /** Incremented on each change. */
  version: number
  /** The member name of this node. */
  self: string
  /** Sorted by id. */
  members: readonly Member[]
  /** The services of members that are alive and not refused, sorted by id. */
  services: readonly NodeInfo[]
  /** Services whose ports have yet to be fetched, beyond those in the tags. */
  incomplete: readonly IncompletePorts[]
  refused: readonly Readonly<{ id: string; reason: MemberField }>[]
  counts: MemberCounts
  /** Whether Serf does not answer, so that this is its last known state. */
  stale: boolean
}>

type SnapshotContext = Pick<CatalogSnapshot, 'version' | 'self' | 'stale'> & {
  /** Members whose services are hidden. */
  suspected?: ReadonlySet<string>
}

export const createSnapshot = (
  parsedMembers: readonly ParsedMember[],
  { version, self, stale, suspected }: SnapshotContext,
): CatalogSnapshot => {
  const sorted = [...parsedMembers].sort((a, b) => (a.member.id < b.member.id ? -1 : 1))
  const members = Object.freeze(sorted.map(({ member }) => member))
  const superseded = findSupersededIds(members)
  const isHidden = (id: string): boolean => superseded.has(id) || (suspected?.has(id) ?? false)
  const serving = sorted.filter(({ member }) => !isHidden(member.id))
  const services = Object.freeze(serving.map(({ service }) => service).filter(isPresent))
  const incomplete = Object.freeze(serving.map((parsed) => parsed.incomplete).filter(isPresent))
  const refused = Object.freeze(
    members.flatMap(({ id, refused }) => (refused ? Object.freeze({ id, reason: refused }) : [])),
  )
  const counts = Object.freeze({
    ...tally(
      MEMBER_STATUSES,
      members.map(({ status }) => status),
    ),
    services: services.length,
    refused: Object.freeze(
      tally(
        Object.keys(FIELD_VALIDATORS) as MemberField[],
        refused.map(({ reason }) => reason),
      ),
    ),
  })
  return Object.freeze({ version, self, members, services, incomplete, refused, counts, stale })
}

/**
 * Finds members whose address a newer member has taken over. Docker reuses the address of a killed
 * node at once, while Serf lists the node as alive for seconds. Its names must not resolve to the
 * newer node.
 */
const findSupersededIds = (members: readonly Member[]): Set<string> => {
  const newest = new Map<string, { id: string; started: number }>()
  const superseded = new Set<string>()
  for (const member of members) {
    const { id, status, refused } = member
    const claim = toAddressClaim(member)
    const { address, started } = claim
    // Skip refused members: one could evict another with a false address and a future start time.
    if (refused || status !== 'alive' || !Number.isFinite(started)) continue
    const other = newest.get(address)
    if (other && other.started >= started) superseded.add(id)
    else newest.set(address, claim)
    if (other && other.started < started) superseded.add(other.id)
  }
  return superseded
}

const toAddressClaim = memoizeFrozen(({ id, addr, port, tags }: Member) => ({
  id,
  address: `${addr} ${port}`,
  started: Number(tags['timestamp']),
}))

const isPresent = <T>(value: T | undefined): value is T => value !== undefined

const tally = <K extends string>(keys: readonly K[], values: readonly K[]): Record<K, number> => {
  const counts = Object.fromEntries(keys.map((key) => [key, 0])) as Record<K, number>
  for (const key of values) counts[key] += 1
  return counts
}
