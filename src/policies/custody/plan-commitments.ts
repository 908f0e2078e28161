// The protection that this host is committed to for its volumes. A stricter one applies at once, and a
// weaker one when the hosts that might act on the old one have heard of it. Pure.

import { findStandbyPolicy, listUsers } from '../../scheduler/custody/data-unit.ts'
import { findHolder } from '../../scheduler/custody/handovers.ts'
import { compareProtection, protectionLevel } from '../../scheduler/custody/protection.ts'
import {
  type Commitment,
  type DataVolume,
  type HostCustody,
  volumeNames,
} from '../../scheduler/custody/records.ts'
import { type ClusterView, isSyncing } from '../../scheduler/view.ts'

export const planCommitments = (
  view: ClusterView,
  own: HostCustody,
  clock: number,
): Pick<HostCustody, 'commitments' | 'relaxedAt'> => {
  const { self, state } = view
  const volumes = [
    ...own.standbys.flatMap(({ to, volumes }) => (to ? volumes : [])),
    ...state.custody.handovers
      .flatMap(({ volumes }) => volumes)
      .filter(({ name }) => findHolder(state, name) === self),
  ]
  const nextTime = Math.max(clock, (own.relaxedAt ?? 0) + 1)
  const plan = (volume: DataVolume): Commitment | [] => {
    const current = own.commitments?.find((each) => each.volume === volume.name)
    // `down` changes no protection.
    if (listUsers(state, [volume]).length === 0) return current ?? []
    const standby = findStandbyPolicy(state, [volume])
    const level = protectionLevel(standby)
    if (current && compareProtection(standby, current.standby) < 0) {
      if (current.relaxing?.level !== level)
        return { ...current, relaxing: { level, at: nextTime } }
      const { at } = current.relaxing
      if (!listCopyHosts(view, own, volume).every((id) => hasHeardOf(view, id, at))) return current
    }
    return standby ? { volume: volume.name, standby } : []
  }
  const commitments = [...new Map(volumes.map((each) => [each.name, each])).values()].flatMap(plan)
  const isRelaxed = commitments.some(({ relaxing }) => relaxing?.at === nextTime)
  return { commitments, relaxedAt: isRelaxed ? nextTime : own.relaxedAt }
}

/** Without a series of its own, a new host does not know who has the copy from before the handover. */
const listCopyHosts = (
  { self, state }: ClusterView,
  { standbys }: HostCustody,
  { name }: DataVolume,
): string[] => {
  const known = standbys.flatMap(({ to, volumes }) =>
    to && volumeNames(volumes).includes(name) ? to : [],
  )
  return known.length > 0 ? known : [...state.hosts.keys()].filter((id) => id !== self)
}

const hasHeardOf = ({ self, state, liveness }: ClusterView, hostId: string, at: number): boolean =>
  (liveness.get(hostId) ?? 'left') === 'left' ||
  (state.custody.hosts.get(hostId)?.seen[self]?.relaxedAt ?? 0) >= at

/** The volumes whose record of protection must go, because they are deleted. */
export const listObsoleteProtections = (view: ClusterView): string[] => {
  const { state } = view
  const isInUse = (name: string): boolean =>
    listUsers(state, [{ name }]).length > 0 ||
    [...state.volumes.values()].some((volume) => volume.name === name)
  return [...state.custody.protections.keys()].filter((name) => !isSyncing(view) && !isInUse(name))
}
