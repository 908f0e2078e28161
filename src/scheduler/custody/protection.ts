// The `standby` of each volume. Only `up` changes it, and the host of the data gives up none of its
// precautions before the host of the copy has heard of that.

import type { Table } from '../../cluster/store/table.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { StandbyPolicy } from '../../spec/service/standby.ts'
import { withCapabilityConstraints } from '../../spec/versions/capabilities.ts'
import { updateRecord } from '../records/define-record.ts'
import { protectionCodec } from '../records/kinds.ts'
import type { ClusterState } from '../state.ts'
import { findProtection, findStandbyPolicy, listLinkedVolumes } from './data-unit.ts'
import type { DataVolume, Protection } from './records.ts'

/** By volume: what an `up` with these services sets. A project cannot unprotect the volume of another. */
const planProtection = (
  state: ClusterState,
  project: string,
  specs: readonly ServiceSpec[],
): Map<string, Protection> => {
  const isOwn = (name: string): boolean => findProtection(state, name)?.project === project
  const mounted = specs.flatMap(({ placement }) => placement.volumes)
  const planned = new Map<string, Protection>(
    mounted.filter(isOwn).map((name) => [name, { project }]),
  )
  for (const { standby, placement } of specs) {
    if (!standby) continue
    // Services that this `up` does not name must not keep another policy for the same set.
    const linked = listLinkedVolumes(
      state,
      placement.volumes.map((name) => ({ name })),
    ).filter((name) => !mounted.includes(name) && findProtection(state, name)?.standby)
    for (const name of [...placement.volumes, ...linked.filter(isOwn)])
      planned.set(name, { project, standby })
  }
  return planned
}

/** The state as `recordProtection` would leave it. */
export const withProtection = (
  state: ClusterState,
  project: string,
  specs: readonly ServiceSpec[],
): ClusterState => {
  const protections = new Map([
    ...state.custody.protections,
    ...planProtection(state, project, specs),
  ])
  return { ...state, custody: { ...state.custody, protections } }
}

export const recordProtection = (
  table: Table,
  state: ClusterState,
  project: string,
  specs: readonly ServiceSpec[],
): void => {
  for (const [name, protection] of planProtection(state, project, specs))
    updateRecord(table, protectionCodec, name, protection)
}

/** The `target` of a rollback, which leaves the protection of its volumes as it is. */
export const withStandbyOf = (current: ServiceSpec, target: ServiceSpec): ServiceSpec => {
  const { standby: _, ...spec } = target
  const { standby, placement } = current
  const sharesVolume = placement.volumes.some((name) => spec.placement.volumes.includes(name))
  if (!sharesVolume) return target
  return standby ? withCapabilityConstraints({ ...spec, standby }, 'short-failover') : spec
}

/** The number of ways in which another host may take over: by `promote`, and by itself. */
export const protectionLevel = (policy: StandbyPolicy | undefined): number =>
  policy ? 1 + Number(policy.failover !== undefined) : 0

/** Positive if `a` asks more of the data's host: it allows more ways to take over, or an earlier failover. */
export const compareProtection = (a?: StandbyPolicy, b?: StandbyPolicy): number =>
  protectionLevel(a) - protectionLevel(b) || (b?.failover?.after ?? 0) - (a?.failover?.after ?? 0)

/** The policy that the host of the data must still expect others to act on. */
export const findBindingPolicy = (
  state: ClusterState,
  hostId: string,
  volumes: readonly DataVolume[],
): StandbyPolicy | undefined =>
  [
    findStandbyPolicy(state, volumes),
    ...listCommitments(state, hostId, volumes).map(({ standby }) => standby),
  ].sort((a, b) => compareProtection(b, a))[0]

export const listCommitments = (
  { custody }: ClusterState,
  hostId: string,
  volumes: readonly DataVolume[],
) =>
  (custody.hosts.get(hostId)?.commitments ?? []).filter(({ volume }) =>
    volumes.some(({ name }) => name === volume),
  )
