import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { HostAssignments } from './assignments.ts'

/** Which of the replicas of a service a container is. */
export type ReplicaSlot = { project: string; service: string; number: number }

/**
 * A container that is to be there. `leave`: as it is, since it gives way to another one; `drain`: the same, but
 * it gets no new connections, and is about to go.
 */
export type Replica = ReplicaSlot & {
  id: string
  spec: ServiceSpec
  as: 'wanted' | 'leave' | 'drain'
}

/** By container id: since when it drains. */
export type DrainingContainers = ReadonlyMap<string, number>

export type RolloutPlan = {
  replicas: readonly Replica[]
  draining: DrainingContainers
  /** When time alone may change this. */
  wakeAt: number
}

/** What a replica's containers have in common. One that starts beside the old one has an id of its own. */
export const replicaId = (
  { project, service, number }: ReplicaSlot,
  { in_place, version }: Pick<ServiceSpec, 'in_place' | 'version'>,
): string => [project, service, number, ...(in_place ? [] : [version])].join('/')

export const parseReplicaId = (id: string): ReplicaSlot => {
  const [project = '', service = '', number] = id.split('/')
  return { project, service, number: Number(number) }
}

/** By what all hosts know a replica: `shop/web/2`. */
export const replicaKey = ({ project, service, number }: ReplicaSlot): string =>
  `${project}/${service}/${number}`

export type RolloutInput = {
  containers: readonly ObservedContainer[]
  /** Whether the container may get connections, or has done its work. */
  isReady(container: ObservedContainer): boolean
  /** Whether connections still go to the container. */
  isUsed(container: ObservedContainer): boolean
  draining: DrainingContainers
  /** How long others may go on using a container that is about to go. */
  drainMs: number
  now: number
}

/** How long a container that is about to go waits for its last connections; those of a pool never end. */
const USED_MS = 10_000
const LOOK_MS = 500

/** Which containers are to be there now. A replica that runs is updated when it is its turn. */
export const planRollout = (projects: HostAssignments, facts: RolloutInput): RolloutPlan => {
  const replicas: Replica[] = []
  const draining = new Map<string, number>()
  let wakeAt = Number.POSITIVE_INFINITY
  const drain = (
    container: ObservedContainer,
    spec: ServiceSpec,
    drainMs = facts.drainMs,
  ): void => {
    const since = facts.draining.get(container.id) ?? facts.now
    draining.set(container.id, since)
    const ms = facts.now - since
    const isWaitedFor = drainMs > 0 && ms < USED_MS && facts.isUsed(container)
    if (container.status !== 'running' || (ms >= drainMs && !isWaitedFor)) return
    wakeAt = Math.min(wakeAt, ms < drainMs ? since + drainMs : facts.now + LOOK_MS)
    replicas.push({ ...parseReplicaId(container.child), id: container.child, spec, as: 'drain' })
  }

  for (const [project, kept] of Object.entries(projects)) {
    for (const [service, { spec, numbers, turn, ends }] of Object.entries(kept.services)) {
      const own = facts.containers.filter(({ child }) => {
        const place = parseReplicaId(child)
        return place.project === project && place.service === service
      })
      for (const number of numbersOf(own, numbers)) {
        const there = own.filter(({ child }) => parseReplicaId(child).number === number)
        if (!numbers.includes(number)) {
          for (const one of there) {
            if (ends === 'later') {
              replicas.push({ project, service, number, id: one.child, spec, as: 'leave' })
            } else drain(one, spec, ends || spec.placement.is_once ? 0 : undefined)
          }
          continue
        }
        const id = replicaId({ project, service, number }, spec)
        const next = there.find((one) => one.child === id && one.spec === spec.version)
        const mayBegin =
          next !== undefined ||
          number <= (turn ?? number) ||
          !there.some(({ status }) => status === 'running')
        const others = there.filter(({ child }) => child !== id)
        if (mayBegin) replicas.push({ project, service, number, id, spec, as: 'wanted' })
        const isReady = next !== undefined && facts.isReady(next)
        for (const one of mayBegin ? others : there) {
          // What was replaced before must not come back, whatever becomes of its successor.
          if (isReady || facts.draining.has(one.id)) drain(one, spec)
          else replicas.push({ project, service, number, id: one.child, spec, as: 'leave' })
        }
      }
    }
  }
  return { replicas, draining, wakeAt }
}

const numbersOf = (
  containers: readonly ObservedContainer[],
  wanted: readonly number[],
): number[] => {
  const there = containers.map(({ child }) => parseReplicaId(child).number)
  const all = new Set([...wanted, ...there])
  return [...all].sort((a, b) => a - b)
}
