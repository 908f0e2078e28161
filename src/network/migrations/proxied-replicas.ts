// Up to 1.0.0. The node's proxy serves the replicas on the legacy
// network. While a service moves to Compose networks it has both kinds, and each must reach the other.
import { stableHash } from '../../lib/hash.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import type { ProxyRoute } from '../endpoints/endpoint.ts'
import { type BackendCandidate, preferReady, proxyKey } from '../topology/proxy-backends.ts'
import type { TopologyService } from '../topology/topology.ts'

/** A service that has a legacy spec, or replicas that still run on the legacy network. */
export type LegacyService = {
  project: string
  name: string
  aliases: readonly string[]
  local: readonly BackendCandidate[]
  /** The proxies of other hosts. */
  remote: readonly BackendCandidate[]
}

/** By the key of a moving service: the address on the uplink that leads to its legacy replicas only. */
export type LegacyBackends = ReadonlyMap<string, { address: string; isReady: boolean }>

type BothKinds = { legacy?: LegacyService | undefined; routed?: TopologyService | undefined }

export const listLegacyCandidates = (legacy: LegacyService | undefined): BackendCandidate[] =>
  legacy ? [...legacy.local, ...legacy.remote] : []

/**
 * The router reaches the legacy replicas of a moving service at a second address. The first one
 * leads back to the router, which would make a loop.
 */
export const listMovingKeys = ({ legacy, routed }: BothKinds): string[] =>
  legacy && routed ? [`legacy ${proxyKey(legacy)}`] : []

export const planMovingServices = (
  services: readonly BothKinds[],
  addresses: Readonly<Record<string, string>>,
): { routes: ProxyRoute[]; backends: LegacyBackends } => {
  const moving = services.flatMap(({ legacy, routed }) => {
    const [address] = listMovingKeys({ legacy, routed }).map((key) => addresses[key])
    const candidates = listLegacyCandidates(legacy)
    return routed && address && candidates.length > 0 ? { routed, address, candidates } : []
  })
  return {
    routes: moving.map(({ routed, address, candidates }) => ({
      virtualAddress: address,
      backends: preferReady(candidates),
      ports: new Map(),
      service: { id: stableHash(proxyKey(routed)) },
    })),
    backends: new Map(
      moving.map(({ routed, address, candidates }) => [
        serviceKeyOf(routed),
        { address, isReady: candidates.some(({ isReady }) => isReady) },
      ]),
    ),
  }
}

/** As one more backend of the service's addresses at the router. */
export const findLegacyBackend = (service: TopologyService, backends: LegacyBackends) => {
  const legacy = backends.get(serviceKeyOf(service))
  if (!legacy) return []
  const state = legacy.isReady ? 'ready' : 'running'
  return [{ state, location: 'local', addresses: { ipv4: legacy.address } } as const]
}
