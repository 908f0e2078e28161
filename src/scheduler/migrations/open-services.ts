// Up to 1.18.0. A service on its project's default network is open to all, until its next `up`.

import { projectOfKey, splitServiceKey } from '../../lib/replica-key.ts'
import { mentions } from '../../spec/service/reachable-from.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ClusterState } from '../state.ts'

export const isOpenToAll = ({ reachable_from, networking }: ServiceSpec): boolean =>
  reachable_from === undefined &&
  (networking?.attachments ?? []).some(({ is_default, network }) => is_default && !network.internal)

/** The projects with a service that names this one, and shares no network with it. */
export const listCallers = (key: string, spec: ServiceSpec, state: ClusterState): string[] => {
  const [project, name] = splitServiceKey(key)
  const listNetworks = ({ networking }: ServiceSpec): string[] =>
    networking?.attachments.map(({ network }) => network.name) ?? []
  const aliases = spec.networking?.attachments.flatMap((each) => each.aliases) ?? []
  const callers = [...state.services].filter(
    ([, other]) =>
      !other.deleting &&
      !listNetworks(other.spec).some((each) => listNetworks(spec).includes(each)) &&
      mentions(other.spec, project, [name, ...aliases]),
  )
  return [...new Set(callers.map(([other]) => projectOfKey(other)))]
}
