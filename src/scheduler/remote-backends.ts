import type { ContainerEndpoint } from '../network/topology/topology.ts'
import type { RemoteReplicas } from '../runtime/replicas/service-endpoints.ts'
import { type Claims, replicaService, type ServiceRecord } from './state.ts'
import type { ClusterView } from './view.ts'

/**
 * By service key: the proxies of the other hosts that run legacy replicas of it. `addresses` is by
 * member name.
 */
export const findRemoteBackends = (
  { self, state, liveness }: ClusterView,
  addresses: ReadonlyMap<string, string>,
): Map<string, RemoteReplicas[]> => {
  const backends = new Map<string, RemoteReplicas[]>()
  for (const [id, { member, proxyPort: port, claims, network }] of state.hosts) {
    const ip = addresses.get(member)
    if (id === self || liveness.get(id) !== 'up' || !ip || !port) continue
    for (const [serviceKey, ready] of countReadyReplicas(claims)) {
      if (!hasLegacyVersion(state.services.get(serviceKey))) continue
      if (isMoved(serviceKey, ready, network?.endpoints ?? [])) continue
      const backend = { id: member, ip, port, ready }
      backends.set(serviceKey, [...(backends.get(serviceKey) ?? []), backend])
    }
  }
  return backends
}

const hasLegacyVersion = (service: ServiceRecord | undefined): boolean =>
  [service?.spec, service?.rollbackTarget].some((spec) => spec && !spec.networking)

/** Whether a host's containers on cluster networks account for all its ready replicas. */
const isMoved = (
  serviceKey: string,
  ready: number,
  endpoints: readonly ContainerEndpoint[],
): boolean => {
  const states = endpoints.flatMap(({ service, oneOff, state }) =>
    service === serviceKey && !oneOff && state !== 'reserved' ? state : [],
  )
  return states.length > 0 && states.filter((state) => state === 'ready').length >= ready
}

/** A service whose replicas run but are not ready is listed with 0. */
const countReadyReplicas = (claims: Claims): Map<string, number> => {
  const counts = new Map<string, number>()
  for (const [key, { phase, report }] of Object.entries(claims)) {
    if (phase === 'releasing' || !report?.serves) continue
    const serviceKey = replicaService(key)
    counts.set(serviceKey, (counts.get(serviceKey) ?? 0) + Number(report.serves === 'ready'))
  }
  return counts
}
