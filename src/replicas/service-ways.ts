import { hashOf } from '../lib/hash.ts'
import type { Forwarded, Target } from '../ways/way.ts'
import { OPENER } from './open-ports.ts'
import { addressOf } from './ready.ts'
import type { Projects } from './share.ts'
import type { Sight } from './sight.ts'

/** The forwarder of another host on which a service runs, and how many replicas are ready there. */
export type Elsewhere = { id: string; ip: string; port: number; ready: number }

/** Nobody answers there: connections are kept for a while, until there is a container again. */
const NOBODY: Target = { id: '', ip: '127.0.0.1', port: 1, isForwarder: false }

export const serviceKey = (project: string, service: string): string => `${service}.${project}`

/**
 * Where the address of each service leads: to the replicas that are ready, on any host. While none is, to those that run, for
 * a program may answer before its health check says so.
 */
export const serviceWays = (
  projects: Projects,
  addresses: Readonly<Record<string, string>>,
  {
    sight,
    gateway,
    elsewhere,
  }: { sight: Sight; gateway: string; elsewhere: ReadonlyMap<string, readonly Elsewhere[]> },
): Forwarded[] =>
  Object.entries(projects).flatMap(([project, { services }]) =>
    Object.keys(services).flatMap((service) => {
      const own = addresses[serviceKey(project, service)]
      if (own === undefined || service === OPENER) return []
      const found = sight.rollout.replicas.flatMap((replica) => {
        const seen = sight.replicas.get(replica.id)
        const isOurs = replica.project === project && replica.service === service
        const ip = seen?.container && addressOf(seen.container, gateway)
        if (!isOurs || !seen?.container?.State.Running || ip === undefined) return []
        const target: Target = { id: replica.id, ip, isForwarder: false }
        return [{ target, isReady: seen.isReady && replica.as !== 'drain' }]
      })
      const far = (elsewhere.get(`${project}/${service}`) ?? []).map(({ ready, ...place }) => ({
        target: { ...place, isForwarder: true, weight: Math.max(1, ready) },
        isReady: ready > 0,
      }))
      const served = { id: hashOf(serviceKey(project, service)), here: best(found) }
      return [{ own, targets: best([...found, ...far]), ports: new Map(), service: served }]
    }),
  )

const best = (all: readonly { target: Target; isReady: boolean }[]): Target[] => {
  const ready = all.filter(({ isReady }) => isReady)
  return all.length === 0 ? [NOBODY] : (ready.length > 0 ? ready : all).map(({ target }) => target)
}

/** For the time before anything is known: connections to all addresses wait. */
export const waitingWays = (addresses: Readonly<Record<string, string>>): Forwarded[] =>
  Object.entries(addresses).map(([key, own]) => {
    return {
      own,
      targets: [NOBODY],
      ports: new Map(),
      service: { id: hashOf(key), here: [NOBODY] },
    }
  })

/** Lines of a hosts file with the names of services, as replicas ask for them. */
export const serviceNames = (
  projects: Projects,
  addresses: Readonly<Record<string, string>>,
): string =>
  Object.entries(projects)
    .flatMap(([project, { services }]) =>
      Object.entries(services).flatMap(([service, { spec }]) => {
        const address = addresses[serviceKey(project, service)]
        const names = [service, ...spec.aliases].map((name) =>
          `${name}.${project}.serf`.toLowerCase(),
        )
        return address === undefined ? [] : [`${address} ${names.join(' ')}\n`]
      }),
    )
    .join('')
