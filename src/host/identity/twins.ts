// Twins are members that claim one host id, because a machine was cloned or restored beside its
// original. Each decides from the members' tags alone which of them is the host. Pure.

import type { Member } from '../../cluster/catalog/member.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { formatAdvice, formatStep } from '../../lib/steps.ts'

/** Of twins, the one with the highest rank is the host. Absent for 0. */
export const RANK_TAG = 'work_rank'
/** The id of the host of which the member is a clone. It then has no `STATE_TABLE` tag. */
export const CLONE_TAG = 'work_clone'
/** Until a changed machine has seen that it has no twin. Any other rank is a generation. */
export const UNCONFIRMED_RANK = -1

export type Contender = Pick<Member, 'id' | 'addr' | 'port' | 'status' | 'tags'>

export type Membership = {
  members: readonly Contender[]
  /** Whether the member has answered its last probe. Serf lists a dead one as alive for a while. */
  answers(id: string): boolean
}

/** A member at the same address is the node's predecessor on its own machine. */
const listOtherMachines = (self: Pick<Contender, 'id' | 'addr'>, { members }: Membership) =>
  members.filter(
    ({ id, addr, status }) => status === 'alive' && id !== self.id && addr !== self.addr,
  )

/** Whether the node has joined, and so has the list of all members. */
export const hasMetCluster = (self: Pick<Contender, 'id' | 'addr'>, membership: Membership) =>
  listOtherMachines(self, membership).length > 0

/** Includes those that may be dead. */
export const findTwins = (
  self: Pick<Contender, 'id' | 'addr'>,
  hostId: string,
  membership: Membership,
): Contender[] =>
  listOtherMachines(self, membership).filter(({ tags }) => tags[STATE_TABLE] === hostId)

/** An answer from an address that two members have may come from the other. */
export const isPresent = (member: Contender, { members, answers }: Membership): boolean =>
  answers(member.id) &&
  !members.some(
    ({ id, addr, port, status }) =>
      id !== member.id && status === 'alive' && addr === member.addr && port === member.port,
  )

/** The twin to which a member that acts as a host must yield. */
export const findSuperior = (member: Contender, membership: Membership): Contender | undefined => {
  const hostId = member.tags[STATE_TABLE]
  if (hostId === undefined) return undefined
  return findTwins(member, hostId, membership).find(
    (twin) => compareTwins(twin, member) < 0 && isPresent(twin, membership),
  )
}

const readNumber = ({ tags }: Contender, tag: string): number => Number(tags[tag]) || 0

/** Negative if `a` is the host: by rank, then as the node that started first. */
const compareTwins = (a: Contender, b: Contender): number =>
  readNumber(b, RANK_TAG) - readNumber(a, RANK_TAG) ||
  readNumber(a, 'timestamp') - readNumber(b, 'timestamp') ||
  (a.id < b.id ? -1 : 1)

/** What the host itself reports about the other machines that have its identity. */
export const describeTwins = (
  self: Pick<Contender, 'id' | 'addr'>,
  hostId: string,
  membership: Membership,
): string[] =>
  listOtherMachines(self, membership).flatMap((member) => {
    const subject = `the machine at ${member.addr} has a copy of this host's identity`
    const wayOut = formatStep({
      text: 'to make it a host of its own, run there',
      command: 'serfnode host reset',
      is_local: true,
    })
    if (member.tags[CLONE_TAG] === hostId) return `${subject}, and runs nothing; ${wayOut}`
    if (member.tags[STATE_TABLE] !== hostId || !isPresent(member, membership)) return []
    return `${subject}, and still acts as this host; stop its node, or upgrade Serfnode there`
  })

/** What a clone reports. `original` is the address of the host, if that is a member now. */
export const describeClone = (original: string | undefined): string =>
  formatAdvice({
    text: `this machine has a copy of the identity of ${original ? `the host at ${original}` : 'another host'}, as after cloning a disk or restoring a snapshot, and runs nothing`,
    steps: [
      { text: 'to make it a host of its own', command: 'serfnode host reset', is_local: true },
      {
        text: 'if the other machine is gone for good',
        command: 'serfnode host takeover',
        is_local: true,
      },
    ],
  })
