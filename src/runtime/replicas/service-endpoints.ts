import { stableHash } from '../../lib/hash.ts'
import type { Backend, ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { HostAssignments } from './assignments.ts'
import type { ObservedReplicas } from './observed-replicas.ts'
import { PORT_PUBLISHER } from './published-ports.ts'
import { containerAddress } from './readiness.ts'

/** The forwarder of another host on which a service runs, and how many replicas are ready there. */
export type RemoteReplicas = { id: string; ip: string; port: number; ready: number }

/** Nobody answers there: connections are kept for a while, until there is a container again. */
const NOBODY: Backend = { id: '', ip: '127.0.0.1', port: 1, isRemoteProxy: false }

export const serviceAddressKey = (project: string, service: string): string =>
  `${service}.${project}`

/**
 * Where the address of each service leads: to the replicas that are ready, on any host. While none is, to those that run, for
 * a program may answer before its health check says so.
 */
export const serviceEndpoints = (
  projects: HostAssignments,
  addresses: Readonly<Record<string, string>>,
  {
    sight,
    gateway,
    elsewhere,
  }: {
    sight: ObservedReplicas
    gateway: string
    elsewhere: ReadonlyMap<string, readonly RemoteReplicas[]>
  },
): ProxyRoute[] =>
  Object.entries(projects).flatMap(([project, { services }]) =>
    Object.keys(services).flatMap((service) => {
      const virtualAddress = addresses[serviceAddressKey(project, service)]
      if (virtualAddress === undefined || service === PORT_PUBLISHER) return []
      const found = sight.rollout.replicas.flatMap((replica) => {
        const seen = sight.replicas.get(replica.id)
        const isOurs = replica.project === project && replica.service === service
        const ip = seen?.container && containerAddress(seen.container, gateway)
        if (!isOurs || !seen?.container?.State.Running || ip === undefined) return []
        const target: Backend = { id: replica.id, ip, isRemoteProxy: false }
        return [{ target, isReady: seen.isReady && replica.as !== 'drain' }]
      })
      const far = (elsewhere.get(`${project}/${service}`) ?? []).map(({ ready, ...place }) => ({
        target: { ...place, isRemoteProxy: true, weight: Math.max(1, ready) },
        isReady: ready > 0,
      }))
      const served = {
        id: stableHash(serviceAddressKey(project, service)),
        localBackends: best(found),
      }
      return [
        { virtualAddress, backends: best([...found, ...far]), ports: new Map(), service: served },
      ]
    }),
  )

const best = (all: readonly { target: Backend; isReady: boolean }[]): Backend[] => {
  const ready = all.filter(({ isReady }) => isReady)
  return all.length === 0 ? [NOBODY] : (ready.length > 0 ? ready : all).map(({ target }) => target)
}

/** For the time before anything is known: connections to all addresses wait. */
export const pendingEndpoints = (addresses: Readonly<Record<string, string>>): ProxyRoute[] =>
  Object.entries(addresses).map(([key, virtualAddress]) => {
    return {
      virtualAddress,
      backends: [NOBODY],
      ports: new Map(),
      service: { id: stableHash(key), localBackends: [NOBODY] },
    }
  })

/** Lines of a hosts file with the names of services, as replicas ask for them. */
export const formatServiceNames = (
  projects: HostAssignments,
  addresses: Readonly<Record<string, string>>,
): string =>
  Object.entries(projects)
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
