// What ties services to one host. Pure.

import { toServiceKey } from '../../lib/replica-key.ts'
import { isSystemPath } from '../../spec/container/mount-path.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { VolumeView } from '../../views/volume-view.ts'

/** What a node knows of all projects. */
export type ClusterFacts = { placement: PlacementView; services: readonly ServiceView[] }

export type HostFolder = { path: string; service: string }

export const serviceOf = ({ project, service }: Pick<ReplicaView, 'project' | 'service'>): string =>
  toServiceKey(project, service)

/** Each host has its own data for such a service, which no other host misses. */
export const isGlobalService = ({ replicas }: PlacementView, service: string): boolean =>
  replicas.some((replica) => replica.only !== undefined && serviceOf(replica) === service)

/** For the volume of a member: the other members of its service, which have the same data. */
export const listOtherMembers = ({ replicas }: PlacementView, volume: VolumeView): ReplicaView[] =>
  replicas.filter(
    (each) =>
      volume.member && serviceOf(each) === serviceOf(volume) && each.number !== volume.member,
  )

/** How many members the service of `member` has, and how many of them are ready and stay where they are. */
export const countMembers = ({ replicas }: PlacementView, member: ReplicaView) => {
  const members = replicas.filter((each) => serviceOf(each) === serviceOf(member))
  const ready = members.filter((each) => each.ready && !each.stuck).length
  return { total: members.length, ready, isEnough: ready >= (member.members_needed ?? Infinity) }
}

/** `shop/db goes on with 2 of 3 members; it needs 2`. */
export const describeMembers = (placement: PlacementView, member: ReplicaView): string => {
  const { total, ready, isEnough } = countMembers(placement, member)
  return `${serviceOf(member)} ${isEnough ? 'goes on' : 'is down'} with ${ready} of ${total} members; it needs ${member.members_needed}`
}

/** The paths of a host that deployed services write to. */
export const listDataFolders = (services: readonly ServiceView[], hostId: string): HostFolder[] =>
  services.flatMap(({ project, name, mounts = [] }) =>
    mounts
      .filter(
        ({ is_data, hosts, source }) => is_data && !isSystemPath(source) && hosts.includes(hostId),
      )
      .map(({ source }) => ({ path: source, service: toServiceKey(project, name) })),
  )

/** Why no other host that answers may run the replica. Undefined if one may. */
export const explainPin = (
  { hosts }: PlacementView,
  { unfit }: ReplicaView,
  hostId: string,
): string | undefined => {
  const others = hosts.filter((host) => host.id !== hostId && isHostReporting(host))
  const [first] = others
  return first && others.every(({ id }) => id in unfit)
    ? `${first.name} ${unfit[first.id]}`
    : undefined
}

/** Only the host's record says that they were stopped, so they start elsewhere when it is removed. */
export const listStoppedServices = ({ replicas }: PlacementView, hostId: string): string[] => {
  const stopped = replicas.filter(
    ({ host, status, only, run }) =>
      host === hostId && status?.state === 'stopped' && !only && !run,
  )
  return [...new Set(stopped.map(serviceOf))]
}
