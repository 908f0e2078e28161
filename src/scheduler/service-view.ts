import type { ProjectPorts } from '../runtime/replicas/published-ports.ts'
import type { ReplicaFailure } from '../runtime/replicas/replica-report.ts'
import { diffSpecs } from '../spec/service/diff-specs.ts'
import type { TaskStatus } from '../spec/task/status.ts'
import { servicesWithClaims } from './assignments.ts'
import { unmetDependencies } from './dependencies.ts'
import { checkConstraints, DRAINED } from './filters.ts'
import { groupByService, isUpToDate } from './slots.ts'
import { previousVersion, type ServiceRecord, splitServiceKey } from './state.ts'
import type { ClusterView } from './view.ts'

/** A service as `serfnode up` and the HTTP API show it. */
export type ServiceView = {
  project: string
  name: string
  image: string
  version: string
  /** What a rollback goes to. */
  previous?: { image: string; version: string; in_place: boolean; differs: readonly string[] }
  /** `updating`: some replicas are not as wanted yet; `stopped`: by hand; `failed`: it does not get on by itself. */
  state: 'ready' | 'starting' | 'updating' | 'stopping' | 'stopped' | 'failed'
  /** How many replicas are wanted, and how many get connections. */
  wanted: number
  ready: number
  /** Why it failed, or why its last update was taken back. */
  trouble?: ReplicaFailure
  /** Its ports that this host has open, each with the place there: `8080`, `127.0.0.1:8080`. */
  open_at: readonly { port: number; at: string }[]
  /** The services of its project on which it depends. */
  needs: readonly string[]
  replicas: readonly TaskStatus[]
}

type Verdict = Pick<ServiceView, 'state' | 'trouble'>

/** All services, on all hosts. `ports`: what this host has opened for each project. */
export const toServiceViews = (
  view: ClusterView,
  ports: ReadonlyMap<string, ProjectPorts>,
): ServiceView[] => {
  const { work, presence } = view
  const slots = groupByService(view.slots)
  const going = servicesWithClaims(view, 'going')
  const here = [...work.hosts].filter(([id]) => presence.get(id) === 'here')
  const verdicts = new Map<string, Verdict>()

  const judge = (name: string, service: ServiceRecord): Verdict => {
    if (service.isGoing) return { state: 'stopping' }
    const { version } = service.spec
    const failed = (reason: string): Verdict => ({
      state: 'failed',
      trouble: { version, reason, lines: [] },
    })
    const all = slots.get(name) ?? []
    if (all.length === 0 && service.spec.placement.is_global) {
      return failed(
        `no host fits: ${here.map(([id, host]) => `${host.name} ${checkConstraints(service, id, work)}`).join(', ')}`,
      )
    }
    const stuck = all.find(({ stuck, owner }) => stuck !== undefined && owner?.leaves !== DRAINED)
    if (stuck?.stuck) return failed(stuck.stuck)
    const open = all.filter(
      (one) =>
        !isUpToDate(one) ||
        one.next ||
        (presence.get(one.owner?.host ?? '') !== 'here' && one.owner?.claim.copy?.serves),
    )
    for (const need of open.length > 0 ? unmetDependencies(name, service, slots, presence) : []) {
      const { state } = verdictOf(need.name)
      if (state === 'failed' || state === 'stopped')
        return failed(`waits for ${need.text}, which has ${state}`)
    }
    const copies = open.flatMap(({ owner }) => owner?.claim.copy ?? [])
    if (copies.some((one) => one.version === version && one.status.state === 'stopped'))
      return { state: 'stopped' }
    // Until it is settled, a failure of the next version would go back to the one before this.
    if (service.before) return { state: 'updating' }
    const trouble = copies.find((one) => one.trouble?.version === version)?.trouble
    if (trouble) return { state: 'failed', trouble }
    const [project] = splitServiceKey(name)
    const own = service.spec.ports.length > 0 ? ports.get(project) : undefined
    if (own?.trouble !== undefined) return failed(own.trouble)
    const isOpen = !own || here.every(([, host]) => host.ports[project]?.of === own.of)
    return {
      state: open.length > 0 || !isOpen ? 'starting' : going.has(name) ? 'updating' : 'ready',
    }
  }
  const verdictOf = (name: string): Verdict => {
    const service = work.services.get(name)
    if (service && !verdicts.has(name)) {
      // Services of two files may wait for each other.
      verdicts.set(name, { state: 'starting' })
      verdicts.set(name, judge(name, service))
    }
    return verdicts.get(name) ?? { state: 'stopped' }
  }

  return [...work.services].map(([key, service]) => {
    const { spec, refused } = service
    const back = previousVersion(service)?.spec
    const [project, name] = splitServiceKey(key)
    const all = slots.get(key) ?? []
    const copies = all.flatMap(({ owner }) => {
      const copy = owner?.claim.copy
      return copy && (presence.get(owner.host) === 'here' || !copy.serves) ? copy : []
    })
    return {
      project,
      name,
      image: spec.image,
      version: spec.version,
      wanted: all.length,
      ...(back && {
        previous: {
          image: back.image,
          version: back.version,
          in_place: back.in_place,
          differs: diffSpecs(spec, back),
        },
      }),
      ...(refused && { trouble: refused }),
      ...verdictOf(key),
      ready: copies.filter(({ isReady, serves }) => isReady || serves === 'ready').length,
      open_at: ports.get(project)?.at.get(name) ?? [],
      needs: spec.needs.map(({ service }) => service),
      replicas: copies.map(({ status }) => status),
    }
  })
}

/** The services while no news come from a host that is alive: what is not done would never be seen to end. */
export const failUnfinishedServices = (
  services: readonly ServiceView[],
  reason: string,
): ServiceView[] =>
  services.map((one) =>
    ['starting', 'updating', 'stopping'].includes(one.state)
      ? { ...one, state: 'failed', trouble: { version: one.version, reason, lines: [] } }
      : one,
  )
