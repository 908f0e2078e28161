import { stableHash } from '../../lib/hash.ts'
import type { Backend, ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { HostAssignments } from './assignments.ts'
import type { ObservedReplicas } from './observed-replicas.ts'
import { PORT_PUBLISHER } from './published-ports.ts'
import { containerAddress } from './readiness.ts'

/**
 * The proxy of another host that runs a service, and the number of replicas that are ready there.
 */
export type RemoteReplicas = { id: string; ip: string; port: number; ready: number }

type BackendCandidate = { backend: Backend; isReady: boolean }

/**
 * Nothing listens here, so the proxy holds connections for a while until there is a container
 * again.
 */
const PLACEHOLDER_BACKEND: Backend = { id: '', ip: '127.0.0.1', port: 1, isRemoteProxy: false }

export const serviceAddressKey = (project: string, service: string): string =>
  `${service}.${project}`

/** Routes the virtual address of each service to its replicas on all hosts. */
export const serviceEndpoints = (
  assignments: HostAssignments,
  addresses: Readonly<Record<string, string>>,
  {
    observed,
    gateway,
    remoteBackends,
  }: {
    observed: ObservedReplicas
    gateway: string
    remoteBackends: ReadonlyMap<string, readonly RemoteReplicas[]>
  },
): ProxyRoute[] =>
  Object.entries(assignments).flatMap(([project, { services }]) =>
    Object.keys(services).flatMap((service) => {
      const key = serviceAddressKey(project, service)
      const virtualAddress = addresses[key]
      if (virtualAddress === undefined || service === PORT_PUBLISHER) return []
      const local = findLocalCandidates(observed, { project, service, gateway })
      const remote = (remoteBackends.get(`${project}/${service}`) ?? []).map(toRemoteCandidate)
      return {
        virtualAddress,
        backends: selectBackends([...local, ...remote]),
        ports: new Map(),
        service: { id: stableHash(key), localBackends: selectBackends(local) },
      }
    }),
  )

const findLocalCandidates = (
  { rollout, replicas }: ObservedReplicas,
  { project, service, gateway }: { project: string; service: string; gateway: string },
): BackendCandidate[] =>
  rollout.replicas.flatMap(({ id, intent, ...slot }) => {
    if (slot.project !== project || slot.service !== service) return []
    const { container, isReady = false } = replicas.get(id) ?? {}
    const ip = container?.State.Running ? containerAddress(container, gateway) : undefined
    if (ip === undefined) return []
    return { backend: { id, ip, isRemoteProxy: false }, isReady: isReady && intent !== 'drain' }
  })

const toRemoteCandidate = ({ ready, ...proxy }: RemoteReplicas): BackendCandidate => ({
  backend: { ...proxy, isRemoteProxy: true, weight: Math.max(1, ready) },
  isReady: ready > 0,
})

/**
 * Prefers ready replicas, but falls back to running ones: a program may answer before its health
 * check passes.
 */
const selectBackends = (candidates: readonly BackendCandidate[]): Backend[] => {
  if (candidates.length === 0) return [PLACEHOLDER_BACKEND]
  const ready = candidates.filter(({ isReady }) => isReady)
  return (ready.length > 0 ? ready : candidates).map(({ backend }) => backend)
}

/** The routes before the first observation, which make connections to every address wait. */
export const pendingEndpoints = (addresses: Readonly<Record<string, string>>): ProxyRoute[] =>
  Object.entries(addresses).map(([key, virtualAddress]) => ({
    virtualAddress,
    backends: [PLACEHOLDER_BACKEND],
    ports: new Map(),
    service: { id: stableHash(key), localBackends: [PLACEHOLDER_BACKEND] },
  }))

/** Formats hosts file lines with the names by which replicas look up services. */
export const formatServiceNames = (
  assignments: HostAssignments,
  addresses: Readonly<Record<string, string>>,
): string =>
  Object.entries(assignments)
    .flatMap(([project, { services }]) =>
      Object.entries(services).flatMap(([service, { spec }]) => {
        const address = addresses[serviceAddressKey(project, service)]
        const names = [service, ...spec.aliases].map((name) =>
          `${name}.${project}.serf`.toLowerCase(),
        )
        return address === undefined ? [] : [`${address} ${names.join(' ')}\n`]
      }),
    )
    .join('')
