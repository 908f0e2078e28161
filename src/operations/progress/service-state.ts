import { THE_ROUTER } from '../../runtime/networks/start-gate.ts'
import { CRASH_LOOP, ITS_RECORD, taskState } from '../../spec/task/task-state.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { describeWholeCopies } from '../../views/text/describe-copies.ts'

/** How far an update or rollback is. */
const describeProgress = (service: ServiceView): string => {
  const { state, version, ready, wanted, replicas, trouble } = service
  if (state !== 'updating' || trouble) return `${ready} of ${wanted} replicas ready`
  const updated = replicas.filter(
    (replica) => replica.version === version && taskState(replica) === 'running',
  )
  return `${updated.length} of ${wanted} replicas on the new version`
}

const describeRun = ({ replicas }: ServiceView): string => {
  const retried = replicas.find(({ state, restarts }) => state === 'backoff' || restarts > 0)
  if (retried?.last_reason) return `retrying: ${retried.last_reason}`
  return replicas.some(({ state }) => state === 'running') ? 'running' : 'starting'
}

/** What a service is doing, in a few words. */
export const describeServiceState = (service: ServiceView): string => {
  const { state, wanted, replicas, trouble } = service
  if (state === 'ready') {
    if (service.schedule) return wanted > 0 ? `scheduled: ${service.schedule}` : 'suspended'
    if (replicas.some(({ crash_loop }) => crash_loop)) return CRASH_LOOP
    if (service.copies_of) return describeWholeCopies(service.ready)
    const done = replicas.length > 0 && replicas.every((replica) => replica.state === 'done')
    return done ? 'done' : wanted === 1 ? 'ready' : `ready (${wanted})`
  }
  if (['stopping', 'stopped', 'failed'].includes(state)) return state
  // Each start includes a short wait for the router, and a long one fails with its cause.
  // A job also waits a moment until its host has saved that it runs.
  const waiting = (replicas.find((replica) => replica.waiting_for)?.waiting_for ?? []).filter(
    (what) => what !== THE_ROUTER && what !== ITS_RECORD,
  )
  if (waiting.length > 0) return `waits for ${waiting.join(', ')}`
  if (service.awaited_routers)
    return `waits for the router of ${service.awaited_routers.join(', ')} to stop sending requests to an old container`
  if (service.has_primary === false && service.ready === wanted)
    return 'waits for a replica to pass the check of x-serfnode.primary'
  if (service.run !== undefined) return describeRun(service)
  if (service.copies_of) {
    const [progress] = replicas.flatMap(({ name, health }) =>
      health?.output ? `, ${name} ${health.output}` : [],
    )
    return `${describeWholeCopies(service.ready)}${progress ?? ''}`
  }
  const { health } = replicas.find((replica) => replica.health?.status === 'unhealthy') ?? {}
  if (health && !trouble)
    return `fails its health check${health.output ? `: ${health.output}` : ''}`
  return `${trouble ? 'rolling back' : state}${wanted > 1 ? `, ${describeProgress(service)}` : ''}`
}
