import { serviceKeyOf } from '../../lib/replica-key.ts'
import type { ReplicaView } from '../../views/placement-view.ts'
import type { JobView } from '../../views/policy-views.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { describeWholeCopies } from '../../views/text/describe-copies.ts'
import type { DashboardItem } from '../protocol.ts'
import { faultStatus, type ModelContext } from './faults.ts'
import { causedBy, type ItemStatus, oldestProblem, statePhrase } from './item-status.ts'

type ServiceSubject = {
  service: ServiceView
  replicas: readonly ReplicaView[]
  /** The items of `replicas`. */
  parts: readonly DashboardItem[]
  job: JobView | undefined
}

export const serviceStatus = (
  subject: ServiceSubject,
  { faults, problemStarts }: ModelContext,
): ItemStatus => {
  const { service, parts, job } = subject
  if (service.state === 'stopping') return { level: 'busy', state: 'is being removed' }
  const name = serviceKeyOf(service)
  const [fault] = faults.get(`service/${name}`) ?? []
  const status = service.schedule ? scheduleStatus(subject) : activityStatus(subject)
  // A failed update must not hide that the service is stopped.
  if (!fault || (status.isUnavailable && fault.id !== `service/${name}`)) return status
  const since =
    job?.failure?.since ??
    job?.failure?.planned ??
    oldestProblem(parts)?.since ??
    problemStarts.get(`service/${name}`)
  return { ...faultStatus(fault, name), since }
}

/** A run is routine, so it is not `busy`, which would take over the headline. */
const scheduleStatus = ({ service, replicas, job }: ServiceSubject): ItemStatus => {
  if (service.wanted === 0) return { level: 'off', state: 'is suspended' }
  const isRunning = replicas.some(({ run }) => run?.state === 'running')
  if (isRunning)
    return { level: 'ok', state: 'is running', reason: job?.obstacle, steps: job?.steps }
  if (job?.obstacle)
    return { level: 'busy', state: 'is due', reason: job.obstacle, steps: job.steps }
  return { level: 'ok', state: 'is scheduled' }
}

/** The diagnosis alone judges health. It leaves out what a user has stopped or paused, which is shown all the same. */
const activityStatus = ({
  service: { state, run, copies_of },
  replicas,
  parts,
}: ServiceSubject): ItemStatus => {
  const ready = replicas.filter((replica) => replica.ready).length
  const readiness = `has ${copies_of ? describeWholeCopies(ready) : `${ready} of ${replicas.length} ready`}`
  const halted = parts.find((part) => ['stopped', 'paused'].map(statePhrase).includes(part.state))
  if (halted) {
    const phrase = state === 'stopped' && ready === 0 ? 'is stopped' : readiness
    return { ...causedBy(halted), level: 'warn', state: phrase, isUnavailable: ready === 0 && !run }
  }
  if (state === 'updating') return { level: 'busy', state: 'is being updated' }
  if (replicas.some(({ moving }) => moving)) return { level: 'busy', state: 'is placing replicas' }
  if (replicas.length === 0) return { level: 'off', state: 'is scaled to 0' }
  if (parts.every(({ level }) => level === 'off'))
    return { level: 'off', state: statePhrase('done') }
  return { level: state === 'ready' ? 'ok' : 'busy', state: readiness }
}
