// Up to 1.1.0. Such a host stored the protection of a volume only in the specs of its services.
import { projectOfKey } from '../../lib/replica-key.ts'
import type { Protection } from '../custody/records.ts'
import type { ClusterState } from '../state.ts'

/** For a volume that has no record, because its `users` were last deployed by or beside such a host. */
export const findSpecProtection = (
  { services }: ClusterState,
  users: readonly string[],
): Protection | undefined =>
  users
    .map((key) => ({ project: projectOfKey(key), standby: services.get(key)?.spec.standby }))
    .find(({ standby }) => standby)
