// Up to 1.0.0. The legacy replicas of other hosts.
import { replicaService } from '../../../lib/replica-key.ts'
import type { ContainerEndpoint } from '../../../network/topology/topology.ts'
import type { ReplicaReport } from '../../replicas/replica-report.ts'
import { hasLegacyVersion, type ServiceVersions } from './legacy-version.ts'

/**
 * The proxy of another host that runs legacy replicas of a service, and how many of them are ready.
 */
export type RemoteReplicas = { id: string; ip: string; port: number; ready: number }

type Claims = Readonly<Record<string, { phase: string; report?: ReplicaReport }>>

type Host = {
  member: string
  proxyPort?: number
  claims: Claims
  network?: { endpoints: readonly ContainerEndpoint[] }
}

/** The part of the scheduler's view that matters here. */
type Cluster = {
  self: string
  state: { hosts: ReadonlyMap<string, Host>; services: ReadonlyMap<string, ServiceVersions> }
  liveness: ReadonlyMap<string, string>
}

/**
 * By service key: the proxies of the other hosts that run legacy replicas of it. `addresses` is by
 * member name.
 */
export const findRemoteBackends = (
  { self, state, liveness }: Cluster,
  addresses: ReadonlyMap<string, string>,
): Map<string, RemoteReplicas[]> => {
  const backends = new Map<string, RemoteReplicas[]>()
  for (const [id, { member, proxyPort: port, claims, network }] of state.hosts) {
    const ip = addresses.get(member)
    if (id === self || liveness.get(id) !== 'up' || !ip || !port) continue
    for (const [serviceKey, ready] of countReadyReplicas(claims)) {
      const service = state.services.get(serviceKey)
      if (!service || !hasLegacyVersion(service)) continue
      if (isMoved(serviceKey, ready, network?.endpoints ?? [])) continue
      const backend = { id: member, ip, port, ready }
      backends.set(serviceKey, [...(backends.get(serviceKey) ?? []), backend])
    }
  }
  return backends
}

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
