import type { Member } from './member.ts'
import type { NodeInfo } from './node-info.ts'
import { groupByRole } from './oldest.ts'
import type { CatalogSnapshot } from './snapshot.ts'

/**
 * The member that leads a role. `epoch` is the leader epoch: the number of its claim, which grows
 * with each new claim. If no member claims the role, the oldest leads and there is no epoch.
 */
type RoleLeader = { role: string; service: NodeInfo; epoch?: number }

type TaggedMember = Pick<Member, 'tags'>

/** The leader epoch in a member's `lead` tag, or undefined if it does not claim to lead. */
export const getLeaderEpoch = ({ tags }: TaggedMember): number | undefined => {
  const { lead = '' } = tags
  return /^[1-9]\d{0,14}$/.test(lead) ? Number(lead) : undefined
}

/** The service with the newest claim, or else the first one. `services` is sorted oldest first. */
export const electLeader = (
  services: readonly NodeInfo[],
  getEpoch: (id: string) => number | undefined,
): Omit<RoleLeader, 'role'> | undefined => {
  let leader: Omit<RoleLeader, 'role'> | undefined
  for (const service of services) {
    const epoch = getEpoch(service.id)
    if (epoch !== undefined && isNewerClaim({ epoch, id: service.id }, leader))
      leader = { service, epoch }
    else leader ??= { service }
  }
  return leader
}

/** Ties go to the greater member id, so that all nodes elect the same leader. */
const isNewerClaim = (
  claim: { epoch: number; id: string },
  other: Omit<RoleLeader, 'role'> | undefined,
): boolean =>
  claim.epoch > (other?.epoch ?? 0) || (claim.epoch === other?.epoch && claim.id > other.service.id)

/** The leader of each role that has a service. */
export const listLeaders = ({
  services,
  members,
}: Pick<CatalogSnapshot, 'services' | 'members'>): RoleLeader[] => {
  const claims = new Map(members.map((member) => [member.id, getLeaderEpoch(member)]))
  return [...groupByRole(services)].flatMap(([role, roleServices]) => {
    const leader = electLeader(roleServices, (id) => claims.get(id))
    return leader ? [{ role, ...leader }] : []
  })
}

/** The leader epoch for a new claim: above all known ones and, being time-based, forgotten ones. */
export const nextLeaderEpoch = (members: readonly TaggedMember[], nowMs: number): number =>
  Math.max(Math.floor(nowMs / 1000), ...members.map((member) => (getLeaderEpoch(member) ?? 0) + 1))

/** The live member whose claim supersedes that of `self`, if any. */
export const findNewerLeader = (
  self: { id: string; role: string; epoch: number },
  members: readonly Member[],
): { member: Member; epoch: number } | undefined => {
  let newest: { member: Member; epoch: number } | undefined
  for (const member of members) {
    const epoch = getLeaderEpoch(member) ?? 0
    const isRival = member.id !== self.id && member.role === self.role && member.status === 'alive'
    const supersedes = epoch > self.epoch || (epoch === self.epoch && member.id > self.id)
    if (isRival && supersedes && epoch > (newest?.epoch ?? 0)) newest = { member, epoch }
  }
  return newest
}
