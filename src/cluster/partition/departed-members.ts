// Members whose host has left the cluster or was removed from it. They are not missing, and their
// addresses are not joined. They are remembered because a token or PEER may still name them.
import type { Member } from '../catalog/member.ts'
import { type KnownMember, type KnownMembers, MAX_LOST_MEMBERS } from './known-members.ts'

export type DepartureTest = (member: Pick<Member, 'id' | 'tags'>) => boolean

type DepartureInput = {
  known: KnownMembers
  /** Serf's list, which also has the members that left. */
  members: readonly Member[]
  /** Undefined on a node that is no host, and until a host has read its records. */
  hasDeparted: DepartureTest | undefined
  now: number
}

/** A departed member is dropped once it, or another member at its address, is alive. */
export const updateDepartedMembers = (
  before: readonly KnownMember[],
  { known, members, hasDeparted, now }: DepartureInput,
): KnownMember[] => {
  if (!hasDeparted && before.length === 0) return []
  const alive = members.filter(({ status }) => status === 'alive')
  const isReplaced = ({ id, addr, port }: KnownMember): boolean =>
    alive.some((other) => other.id === id || (other.addr === addr && other.port === port))
  const absent = [...known.values(), ...members.filter(({ refused }) => !refused)]
  const added = absent.flatMap((member) => (hasDeparted?.(member) ? toDeparted(member, now) : []))
  const byId = new Map([...added, ...before].map((member) => [member.id, member]))
  return [...byId.values()]
    .filter((member) => !isReplaced(member))
    .sort((a, b) => (b.lostAt ?? 0) - (a.lostAt ?? 0))
    .slice(0, MAX_LOST_MEMBERS)
}

/** An older release reads this as a member that was lost while its node was down. */
const toDeparted = (
  { id, name, role, addr, port, tags }: Member | KnownMember,
  now: number,
): KnownMember => ({
  id,
  name,
  role,
  addr,
  port,
  tags,
  status: 'forgotten',
  firstSeen: now,
  lostAt: now,
  isWitnessed: false,
  hasDeparted: true,
})
