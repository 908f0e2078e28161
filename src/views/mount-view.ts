// The bind mounts of a deployed service, from which the next `up` learns where its paths are.
import type { InferReadonly } from '../lib/described-schemas.ts'
import type { Slot } from '../scheduler/slots.ts'
import type { ServiceRecord } from '../scheduler/state.ts'
import { listBindMounts, type MountedPath } from '../spec/service/mounted-paths.ts'
import { selectsHosts } from '../spec/versions/capabilities.ts'
import type { MountSchema } from './schema/service.ts'

export type MountView = InferReadonly<typeof MountSchema>

export const toMountViews = (
  { spec, home }: ServiceRecord,
  slots: readonly Slot[],
): MountView[] => {
  const owners = [...new Set(slots.flatMap(({ owner, run }) => owner?.host ?? run?.host ?? []))]
  const findHosts = (known: MountedPath | undefined): readonly string[] => {
    if (!known) return owners.length > 0 || selectsHosts(spec) ? owners : [home]
    if (known.copy) return known.hosts
    // A host that has joined since may have a replica that cannot start without the path.
    const users = owners.filter((id) => !known.has_content || known.hosts.includes(id))
    return users.length > 0 || known.home === undefined ? users : [known.home]
  }
  return listBindMounts(spec.host).map(({ source, target, isWritable }) => {
    const known = spec.paths?.find((each) => each.source === source)
    const { path, copy, is_data } = known ?? {}
    return {
      source,
      target,
      hosts: findHosts(known),
      ...(path !== undefined && { path }),
      ...(copy !== undefined && { copy }),
      ...(is_data && { is_data }),
      ...(isWritable && { is_writable: true }),
    }
  })
}
