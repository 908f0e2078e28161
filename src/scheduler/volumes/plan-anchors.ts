// Which of this host's volumes must survive a prune.

import { replicaService } from '../../lib/replica-key.ts'
import type { AnchorPlan } from '../../runtime/volumes/anchors/anchor-keeper.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { isAwaitedVolume } from '../custody/conversions.ts'
import { listUsers } from '../custody/data-unit.ts'
import { findOpenHandover } from '../custody/handovers.ts'
import { volumeNames } from '../custody/records.ts'
import { isRemovedHost } from '../host-removal.ts'
import { volumeKey } from '../state.ts'
import { type ClusterView, isSyncing } from '../view.ts'
import { type LocalVolumes, mountsVolume } from './volume-records.ts'

export const planAnchors = (view: ClusterView, local: LocalVolumes): AnchorPlan => {
  const { self, state } = view
  const projects = isSyncing(view) ? [] : [...state.projects].sort()
  if (isDeparting(view)) return { volumes: new Map(), exchanged: [], projects }
  const names = new Set([...local.names, ...local.mounts.map(({ name }) => name)])
  const exchanged = volumeNames(state.custody.handovers.flatMap(({ volumes }) => volumes)).filter(
    (name) => findOpenHandover(state, name, self),
  )
  const volumes = new Map<string, string[]>()
  for (const name of names) {
    const copy = parseCopyName(name)
    const services = copy ? listCopyOwners(copy, view) : listOwners(name, view)
    if (services.length > 0 || copy?.role === 'superseded' || isAwaitedVolume(state, name))
      volumes.set(name, services)
  }
  return { volumes, exchanged, projects }
}

/** The command that removes the node may be too old to know of anchors. */
const isDeparting = ({ self, state }: ClusterView): boolean => {
  const member = state.hostSpecs.get(self)?.leavingMember
  return (
    isRemovedHost(state, self) || (member !== undefined && member === state.hosts.get(self)?.member)
  )
}

/** The deployed services whose data is in the volume, and not in its namesake on another host. */
const listOwners = (name: string, { self, state }: ClusterView): string[] => {
  const record = state.volumes.get(volumeKey(self, name))
  if (record?.anonymous) {
    const owner = state.services.get(record.service)
    if (!owner || owner.deleting) return []
    // `scale 0` stops all replicas. Any other scale gives up those above it.
    const { replicas } = owner.spec
    return replicas === 0 || record.anonymous.number <= replicas ? [record.service] : []
  }
  const isClaimed = (serviceKey: string): boolean =>
    Object.keys(state.hosts.get(self)?.claims ?? {}).some(
      (key) => replicaService(key) === serviceKey,
    )
  return [...state.services].flatMap(([serviceKey, service]) =>
    mountsVolume(service, name) && (record || isClaimed(serviceKey)) ? serviceKey : [],
  )
}

/** The deployed services that may get their data from a copy. */
const listCopyOwners = (
  { volume, role }: NonNullable<ReturnType<typeof parseCopyName>>,
  { state }: ClusterView,
): string[] => {
  if (role !== 'standby' && role !== 'incoming') return []
  const record = [...state.volumes.values()].find(({ name }) => name === volume)
  return listUsers(state, [record ?? { name: volume }]).filter(
    (serviceKey) => !state.services.get(serviceKey)?.deleting,
  )
}
