import type { RemoteReplicas } from '../runtime/replicas/service-endpoints.ts'
import { replicaService } from './state.ts'
import type { ClusterView } from './view.ts'

/** By service: the other hosts on which it runs. `addresses` are by member name. */
export const findRemoteBackends = (
  { self, work, presence }: ClusterView,
  addresses: ReadonlyMap<string, string>,
): Map<string, RemoteReplicas[]> => {
  const found = new Map<string, RemoteReplicas[]>()
  for (const [id, { member, forwarder: port, claims }] of work.hosts) {
    const ip = addresses.get(member)
    if (id === self || presence.get(id) !== 'here' || !ip || !port) continue
    const ready = new Map<string, number>()
    for (const [key, { phase, copy }] of Object.entries(claims)) {
      if (phase === 'going' || !copy?.serves) continue
      const name = replicaService(key)
      ready.set(name, (ready.get(name) ?? 0) + Number(copy.serves === 'ready'))
    }
    for (const [name, count] of ready) {
      found.set(name, [...(found.get(name) ?? []), { id: member, ip, port, ready: count }])
    }
  }
  return found
}
