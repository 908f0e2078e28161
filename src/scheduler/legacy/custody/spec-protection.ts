// Up to 1.1.0, for running hosts and stored data. Such a host knows only the `standby` in a service's
// spec. While the cluster has one, there are no records of protection, and all hosts go by the specs.
import { projectOfKey } from '../../../lib/replica-key.ts'
import { capabilityLabel } from '../../../spec/versions/capabilities.ts'
import type { Protection } from '../../custody/records.ts'
import type { ClusterState } from '../../state.ts'

/**
 * Whether the host has records of protection and commitments. Some unreleased versions do, and
 * `isOlderThan` would make their upgrade delete those records and fail over without a commitment.
 */
export const recordsProtection = ({ hosts }: ClusterState, id: string): boolean =>
  capabilityLabel('recovery') in (hosts.get(id)?.engineLabels ?? {})

export const usesProtectionRecords = (state: ClusterState): boolean =>
  [...state.hosts.keys()].every((id) => recordsProtection(state, id))

/** For a volume that has no record, because its `users` were last deployed beside such a host. */
export const findSpecProtection = (
  { services }: ClusterState,
  users: readonly string[],
): Protection | undefined =>
  users
    .map((key) => ({ project: projectOfKey(key), standby: services.get(key)?.spec.standby }))
    .find(({ standby }) => standby)
