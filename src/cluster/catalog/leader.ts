import type { Member } from './member.ts'
import type { NodeInfo } from './node-info.ts'
import { groupByRole } from './oldest.ts'
import type { CatalogSnapshot } from './snapshot.ts'

/**
 * The member that leads a role. `epoch` is the number of its claim, and each new claim has a greater one. Without
 * a claim there is none, and the oldest member leads.
 */
export type Leader = { role: string; service: NodeInfo; epoch?: number }

type Tagged = Pick<Member, 'tags'>

/** The epoch with which a member claims to lead its role; undefined: it does not. */
export const getLeaderEpoch = ({ tags }: Tagged): number | undefined => {
  const { lead = '' } = tags
  return /^[1-9]\d{0,14}$/.test(lead) ? Number(lead) : undefined
}

/** The first of `services`, the oldest first, unless another one claims to lead; the newest claim wins. */
export const electLeader = (
  services: readonly NodeInfo[],
  claim: (id: string) => number | undefined,
): Omit<Leader, 'role'> | undefined => {
  let leader: Omit<Leader, 'role'> | undefined
  for (const service of services) {
    const epoch = claim(service.id)
    if (epoch !== undefined && isNewer({ epoch, id: service.id }, leader))
      leader = { service, epoch }
    else leader ??= { service }
  }
  return leader
}

/** Of two equal claims that of the later name wins, so that all nodes come to the same leader. */
const isNewer = (
  claim: { epoch: number; id: string },
  other: Omit<Leader, 'role'> | undefined,
): boolean =>
  claim.epoch > (other?.epoch ?? 0) || (claim.epoch === other?.epoch && claim.id > other.service.id)

/** The leader of each role that has a service. */
export const listLeaders = ({
  services,
  members,
}: Pick<CatalogSnapshot, 'services' | 'members'>): Leader[] => {
  const claims = new Map(members.map((member) => [member.id, getLeaderEpoch(member)]))
  return [...groupByRole(services)].flatMap(([role, list]) => {
    const leader = electLeader(list, (id) => claims.get(id))
    return leader ? [{ role, ...leader }] : []
  })
}

/** The epoch of a new claim: greater than all others that are known, and than those of long ago. */
export const nextLeaderEpoch = (members: readonly Tagged[], nowMs: number): number =>
  Math.max(Math.floor(nowMs / 1000), ...members.map((member) => (getLeaderEpoch(member) ?? 0) + 1))

/** The member whose newer claim has taken the lead from `own`; undefined: nobody's. */
export const findNewerLeader = (
  own: { id: string; role: string; epoch: number },
  members: readonly Member[],
): { member: Member; epoch: number } | undefined => {
  let newest: { member: Member; epoch: number } | undefined
  for (const member of members) {
    const epoch = getLeaderEpoch(member) ?? 0
    const isOther = member.id !== own.id && member.role === own.role && member.status === 'alive'
    const isAbove = epoch > own.epoch || (epoch === own.epoch && member.id > own.id)
    if (isOther && isAbove && epoch > (newest?.epoch ?? 0)) newest = { member, epoch }
  }
  return newest
}
