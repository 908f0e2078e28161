import type { Member } from '../../catalog/member.ts'
import type { KnownMember } from '../../partition/known-members.ts'
import { countsAsMember } from '../../partition/partition.ts'
import { findPeerAddress } from '../../rpc/peer-address.ts'
import type { PeerAddress } from '../../rpc/peer-client.ts'

/** A member that this node knows of, itself included. */
export type Candidate = {
  id: string
  name: string
  /** The gossip address. */
  addr: string
  port: number
  /** The id of its host, if it is a host's node. */
  host?: string
  /** Absent for a plain Serf agent. */
  peer?: PeerAddress
  /** `lost`: it disappeared recently, so it may be running behind a partition. */
  presence: 'alive' | 'lost' | 'long-lost' | 'left'
}

/** Serf's members, and those that it has forgotten. The longest-running come first. */
export const listCandidates = (
  members: readonly Member[],
  known: Iterable<KnownMember>,
  now: number,
): Candidate[] => {
  const listed = members.filter(({ status }) => status !== 'failed').toSorted(byStartTime)
  const lost = [...known].filter(
    ({ id, lostAt }) => lostAt !== undefined && !listed.some((member) => member.id === id),
  )
  return [
    ...listed.map((member) => toCandidate(member, member.status === 'alive' ? 'alive' : 'left')),
    // A node that has restarted behind a partition saw none of the others disappear.
    ...lost.map((member) =>
      toCandidate(
        member,
        countsAsMember({ ...member, isWitnessed: true }, now) ? 'lost' : 'long-lost',
      ),
    ),
  ]
}

const startTime = ({ tags }: Member): number => Number(tags['timestamp'] ?? Number.MAX_VALUE)
const byStartTime = (a: Member, b: Member): number => startTime(a) - startTime(b)

const toCandidate = (member: Member | KnownMember, presence: Candidate['presence']): Candidate => {
  const { id, name, addr, port, tags } = member
  return { id, name, addr, port, host: tags['work'], peer: findPeerAddress(member), presence }
}
