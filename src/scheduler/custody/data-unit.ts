// The services and volumes that can only move together.

import { toReplicaKey } from '../../lib/replica-key.ts'
import { listNamedVolumes, memberOfVolume, mountsNamedVolume } from '../../spec/service/members.ts'
import { isJob, type ServiceSpec } from '../../spec/service/service-spec.ts'
import type { StandbyPolicy } from '../../spec/service/standby.ts'
import { findGroups } from '../groups/namespace-groups.ts'
import { findSpecProtection } from '../migrations/spec-protection.ts'
import type { ClusterState } from '../state.ts'
import { findHolder, findOpenHandover } from './handovers.ts'
import type { DataVolume, Protection } from './records.ts'

/** Those services, and all that share a volume or a namespace with them, directly or not. */
export const listLinkedServices = (
  state: ClusterState,
  serviceKeys: readonly string[],
): string[] => {
  const linked = new Set(serviceKeys)
  const groups = findGroups(state)
  for (const serviceKey of linked) {
    const volumes = state.services.get(serviceKey)?.spec.placement.volumes ?? []
    for (const other of listDirectUsers(
      state,
      volumes.map((name) => ({ name })),
    ))
      linked.add(other)
    for (const member of groups.get(serviceKey) ?? []) linked.add(member.serviceKey)
  }
  return [...linked].sort()
}

export const listDirectUsers = (
  { services }: ClusterState,
  volumes: readonly DataVolume[],
): string[] =>
  [...services].flatMap(([serviceKey, { spec, deleting }]) => {
    const isUsed = ({ name, service, anonymous }: DataVolume): boolean =>
      anonymous ? service === serviceKey : mountsNamedVolume(spec, name)
    return !deleting && volumes.some(isUsed) ? serviceKey : []
  })

export const listUsers = (state: ClusterState, volumes: readonly DataVolume[]): string[] =>
  listLinkedServices(state, listDirectUsers(state, volumes))

/** The one to name for services that share data: a database rather than its backup job. */
export const findMainService = (
  { services }: ClusterState,
  serviceKeys: readonly string[],
): string | undefined =>
  serviceKeys.find((key) => {
    const spec = services.get(key)?.spec
    return spec && !isJob(spec) && !spec.placement.is_global
  }) ?? serviceKeys[0]

export const listSpecs = (
  { services }: ClusterState,
  serviceKeys: readonly string[],
): ServiceSpec[] => serviceKeys.flatMap((key) => services.get(key)?.spec ?? [])

/** The named volumes of the deployed services that use one of these, directly or not. */
export const listLinkedVolumes = (state: ClusterState, volumes: readonly DataVolume[]): string[] =>
  listSpecs(state, listUsers(state, volumes)).flatMap(({ placement }) => placement.volumes)

export const findProtection = (state: ClusterState, name: string): Protection | undefined =>
  state.custody.protections.get(name) ??
  findSpecProtection(state, listDirectUsers(state, [{ name }]))

/** That of the set to which the volumes belong. Undefined while no deployed service uses them. */
export const findStandbyPolicy = (
  state: ClusterState,
  volumes: readonly DataVolume[],
): StandbyPolicy | undefined =>
  listLinkedVolumes(state, volumes)
    .map((name) => findProtection(state, name)?.standby)
    .find(Boolean)

/** Of the volumes of members, only those of this host's: it may still have an old one of another. */
const listMountedOn = (
  state: ClusterState,
  serviceKey: string,
  hostId: string,
): readonly string[] => {
  const spec = state.services.get(serviceKey)?.spec
  if (!spec?.members) return spec?.placement.volumes ?? []
  const claims = state.hosts.get(hostId)?.claims ?? {}
  return listNamedVolumes(spec).filter(
    (name) => claims[toReplicaKey(serviceKey, memberOfVolume(spec, name) ?? 0)],
  )
}

/** The volumes of those services whose current data is on the host, or was until it was lost. By name. */
export const listVolumesOn = (
  state: ClusterState,
  serviceKeys: readonly string[],
  hostId: string,
): DataVolume[] => {
  const recorded = [...state.volumes.values()].filter(({ host }) => host === hostId)
  const named = serviceKeys.flatMap((service) =>
    listMountedOn(state, service, hostId)
      .filter(
        (name) =>
          state.hosts.get(hostId)?.data.includes(name) ||
          recorded.some((each) => each.name === name),
      )
      .map((name) => ({ name, service })),
  )
  const anonymous = recorded.flatMap(({ name, service, anonymous }) =>
    anonymous && serviceKeys.includes(service) ? { name, service, anonymous } : [],
  )
  return [
    ...new Map([...named.reverse(), ...anonymous].map((volume) => [volume.name, volume])).values(),
  ]
    .filter(
      ({ name }) =>
        (findHolder(state, name) ?? hostId) === hostId && !findOpenHandover(state, name, hostId),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}
