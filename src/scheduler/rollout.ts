import type { ReplicaFailure } from '../runtime/replicas/replica-report.ts'
import { servicesWithClaims } from './assignments.ts'
import { groupByService, isUpToDate } from './slots.ts'
import { type ServiceRecord, splitServiceKey } from './state.ts'
import type { ClusterView } from './view.ts'

/** A change that any host may make to the record of a service. A failure weighs more than a success. */
export type ServiceAmendment = {
  name: string
  value: ServiceRecord | Pick<ServiceRecord, 'wishes'>
  weight: 1 | 2
}

/** Updates that are done, or have failed and go back; services that have ended. */
export const advanceRollouts = (view: ClusterView): ServiceAmendment[] => {
  const { services } = view.work
  const slots = groupByService(view.slots)

  const troubleOf = (
    name: string,
    { spec: { version, needs }, isBack }: ServiceRecord,
  ): ReplicaFailure | undefined => {
    const troubles = (slots.get(name) ?? []).map(({ owner }) => owner?.claim.copy?.trouble)
    // A new version must not start on the success of the old version of its migration.
    const job = needs.find(
      ({ service, condition }) =>
        condition === 'service_completed_successfully' &&
        services.get(`${splitServiceKey(name)[0]}/${service}`)?.refused,
    )
    if (job && !isBack) return { version, reason: `${job.service} has failed`, lines: [] }
    return troubles.find((one) => one?.version === version)
  }

  return [...services].flatMap(([name, service]): ServiceAmendment | [] => {
    if (service.isGoing) {
      return servicesWithClaims(view).has(name)
        ? []
        : { name, value: { wishes: service.wishes }, weight: 2 }
    }
    if (service.isProven) return []
    const { before, homeBefore: home = service.home, ...rest } = service
    const all = slots.get(name) ?? []
    if (all.every(isUpToDate) && (all.length > 0 || before)) {
      const previous = before && { previous: { spec: before, home } }
      return { name, value: { ...rest, ...previous, isProven: true }, weight: 1 }
    }
    const refused = before && troubleOf(name, service)
    if (!before || !refused) return []
    const spec = { ...before, replicas: service.spec.replicas }
    return { name, value: { ...rest, spec, home, isProven: true, refused }, weight: 2 }
  })
}
