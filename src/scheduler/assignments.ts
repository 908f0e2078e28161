import type { HostAssignments, ServiceAssignment } from '../runtime/replicas/assignments.ts'
import { unmetDependencies } from './dependencies.ts'
import { checkConstraints, DRAINED } from './filters.ts'
import { groupByService, isUpToDate } from './slots.ts'
import { replicaService, type ServiceRecord, splitServiceKey } from './state.ts'
import type { ClusterView } from './view.ts'

/** The services of which a host that is here has a replica, or only one that is about to go. */
export const servicesWithClaims = (
  { work, presence }: ClusterView,
  phase?: 'going',
): Set<string> => {
  const left = new Set<string>()
  for (const [id, { claims }] of work.hosts) {
    if (presence.get(id) !== 'here') continue
    for (const [key, claim] of Object.entries(claims)) {
      if (phase === undefined || claim.phase === phase) left.add(replicaService(key))
    }
  }
  return left
}

/** What this host is to run now. */
export const localAssignments = (view: ClusterView): HostAssignments => {
  const { self, work, presence } = view
  const slots = groupByService(view.slots)

  const isNeeded = (name: string): boolean =>
    [...servicesWithClaims(view)].some((other) => {
      const { isGoing, spec } = work.services.get(other) ?? {}
      return (
        isGoing &&
        spec?.needs.some(({ service }) => `${splitServiceKey(other)[0]}/${service}` === name)
      )
    })

  const shareOf = (name: string, service: ServiceRecord): ServiceAssignment => {
    const { spec } = service
    if (service.isGoing) return { spec, numbers: [], ends: isNeeded(name) ? 'later' : 'now' }
    const all = slots.get(name) ?? []
    const waits: Record<number, string[]> = {}
    for (const { number, holders, stuck } of all) {
      const { claim, leaves } = holders.find(({ host }) => host === self) ?? {}
      if (claim?.phase === 'asleep') waits[number] = ['news from the other hosts']
      if (claim?.phase !== 'held') continue
      const hasRun = claim.copy?.version === spec.version && claim.copy.hasRun
      // A new version starts where it is going to stay.
      const isLeaving = leaves !== undefined && !(leaves === DRAINED && stuck)
      if (hasRun) waits[number] = []
      else if (isLeaving) waits[number] = ['another host']
      else waits[number] = unmetDependencies(name, service, slots, presence).map(({ text }) => text)
    }
    const numbers = Object.keys(waits).map(Number)
    // No process drives an update: it is the turn of the first replica that is not done and whose host is here.
    const first = all.find(
      (one) => !isUpToDate(one) && presence.get(one.owner?.host ?? '') === 'here',
    )
    return {
      spec,
      numbers,
      waits,
      ...(first &&
        numbers.length > 0 && { turn: (first.only ?? self) === self ? first.number : 0 }),
      isStandby:
        all.length > 0 && !spec.placement.has_data && !checkConstraints(service, self, work),
    }
  }

  const projects = new Map(
    [...work.projects].map((name) => [name, { services: {} as Record<string, ServiceAssignment> }]),
  )
  for (const [key, service] of work.services) {
    const [project, name] = splitServiceKey(key)
    Object.assign(projects.get(project)?.services ?? {}, { [name]: shareOf(key, service) })
  }
  return Object.fromEntries(projects)
}
