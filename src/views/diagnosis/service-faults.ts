import { groupBy } from '../../lib/group-by.ts'
import { serviceKeyOf, toServiceKey } from '../../lib/replica-key.ts'
import type { NextStep } from '../../lib/steps.ts'
import { withLastLine } from '../../lib/strings.ts'
import { explainFailingRun } from '../../scheduler/jobs/failing-run.ts'
import { mayHaveLog } from '../../spec/task/reason-code.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { CRASH_LOOP, UNKNOWN } from '../../spec/task/task-state.ts'
import type { HostView, ReplicaView } from '../placement-view.ts'
import type { ServiceView } from '../service-view.ts'
import { describeWholeCopies } from '../text/describe-copies.ts'
import { formatRelease } from '../text/release-id.ts'
import { formatWaits } from '../text/task-reason.ts'
import { type DiagnosisInput, hostFaultId, type LinkedFault } from './problem.ts'
import { diagnoseReplica, isHostReporting } from './replica-diagnosis.ts'

/** Why a replica does not work. `hosts` are those whose absence would explain it. */
type Failing = {
  state: string
  detail: string | undefined
  hosts: readonly HostView[]
  hasLog?: boolean
  steps?: ReplicaView['steps']
}

const FAILING_STATES = [CRASH_LOOP, 'backoff', 'failed', 'unhealthy']
const STARTING_STATES = ['waiting', 'pulling', 'starting']
/** An update or a move takes a replica through those states, so only a long stay is a fault. */
const START_LIMIT_MS = 600_000

export const findServiceFaults = (input: DiagnosisInput): LinkedFault[] => {
  const replicas = groupBy(input.placement.replicas, (each) =>
    toServiceKey(each.project, each.service),
  )
  const services = input.services.filter(({ state, schedule }) => state !== 'stopping' && !schedule)
  const faults = services.map((service) => {
    const own = replicas.get(serviceKeyOf(service)) ?? []
    return service.run
      ? (findFailedJob(service) ?? findRetriedJob(service, own))
      : findOutage(service, own, input)
  })
  const isOut = (id: string): boolean =>
    faults.some(
      (each) => each?.id === id && (each.severity === 'critical' || each.kind === 'job-failed'),
    )
  const linked = services.flatMap((service, index) =>
    [faults[index], findRollback(service)].flatMap((fault) =>
      fault
        ? { ...fault, causes: [...(fault.causes ?? []), ...dependencyIds(service).filter(isOut)] }
        : [],
    ),
  )
  return [...linked, ...services.flatMap((service) => findWarning(service) ?? [])]
}

const dependencyIds = ({ project, needs }: ServiceView): string[] =>
  needs.map((name) => `service/${project}/${name}`)

const about = (service: ServiceView) => ({
  id: `service/${serviceKeyOf(service)}`,
  project: service.project,
  service: service.name,
})

const adviseReading = (key: string, hasLog: boolean): NextStep =>
  hasLog
    ? { text: 'read its log', command: `serfnode logs ${key}` }
    : { text: 'see why', command: `serfnode explain ${key}` }

const findOutage = (
  service: ServiceView,
  replicas: readonly ReplicaView[],
  input: DiagnosisInput,
): LinkedFault | undefined => {
  const key = serviceKeyOf(service)
  const verdicts = replicas.map((replica) => findFailing(replica, input))
  const failing = verdicts.flatMap((verdict) => verdict ?? [])
  const isNowhere = replicas.length === 0 && service.state === 'failed'
  const working = replicas.filter(
    ({ ready, predecessor }, index) => (ready || predecessor) && !verdicts[index],
  ).length
  const needed = service.members_needed ?? 1
  const isDown = working < needed || service.has_primary === false
  const lacksPrimary = service.has_primary === false && working >= needed
  if (failing.length === 0 && !isNowhere && !lacksPrimary) return undefined
  const looping = failing.find(({ state }) => state === CRASH_LOOP)
  const [kind, phrase] = looping
    ? (['crash-loop', 'is in a crash loop'] as const)
    : isDown
      ? ([
          'service-down',
          service.copies_of ? `has ${describeWholeCopies(working)}` : 'is down',
        ] as const)
      : (['service-degraded', `has ${describeReady(service, working, replicas.length)}`] as const)
  const { detail, steps } = looping ?? failing[0] ?? {}
  const hasLog = failing.some((each) => each.hasLog)
  const isOwnFault = failing.some(({ hosts }) => hosts.length === 0)
  return {
    ...about(service),
    kind,
    severity: isDown ? 'critical' : 'warning',
    summary: `${key} ${phrase}`,
    detail:
      [
        lacksPrimary && 'no replica passes its check of the primary',
        working > 0 &&
          working < needed &&
          !service.copies_of &&
          `it has ${describeReady(service, working, replicas.length)}`,
        detail ?? service.trouble?.reason,
      ]
        .filter(Boolean)
        .join('; ') || undefined,
    steps: [adviseReading(key, hasLog)],
    remedies: detail ? steps : service.trouble?.steps,
    causes: isOwnFault
      ? []
      : failing.flatMap(({ hosts }) => hosts.map(({ id }) => hostFaultId(id))),
  }
}

const describeReady = (
  { members_needed, copies_of }: ServiceView,
  ready: number,
  total: number,
): string =>
  copies_of
    ? describeWholeCopies(ready)
    : members_needed === undefined
      ? `${ready} of ${total} replicas ready`
      : `${ready} of ${total} members ready (${members_needed} needed)`

/** Undefined if it works, is on its way, or has been stopped by a user. */
const findFailing = (
  replica: ReplicaView,
  { placement, clock }: DiagnosisInput,
): Failing | undefined => {
  const { ready, stuck, steps, unfit } = replica
  const { state, host, status } = diagnoseReplica(replica, placement.hosts)
  const repair = replica.copy_of && !ready && state !== UNKNOWN && status?.health?.output
  if (repair)
    return {
      state,
      detail: `copy ${replica.number} on ${host?.name} ${repair}`,
      hosts: [],
      hasLog: true,
    }
  if (status && FAILING_STATES.includes(state))
    return { state, detail: describeStatus(status, host), hosts: [], hasLog: mayHaveLog(status) }
  if (ready || replica.status?.state === 'stopped') return undefined
  if (state === UNKNOWN) return { state, detail: stuck, steps, hosts: host ? [host] : [] }
  if (!STARTING_STATES.includes(state)) return undefined
  // A replica that cannot leave a drained host is `stuck` too, but starts there.
  if (stuck !== undefined && (host?.state !== 'drained' || !status)) {
    const candidates = host ? [host] : placement.hosts.filter(({ id }) => unfit[id] === undefined)
    return { state, detail: stuck, steps, hosts: candidates.filter(isImpaired) }
  }
  if (!status || clock - Date.parse(status.since) < START_LIMIT_MS) return undefined
  const wait = status.waiting_for && `waits for ${formatWaits(status.waiting_for)}`
  return { state, detail: wait ?? 'it has been starting for more than 10 minutes', hosts: [] }
}

const isImpaired = (host: HostView): boolean => !isHostReporting(host) || host.state === 'degraded'

const describeStatus = (
  { health, last_reason, last_lines }: TaskStatus,
  host?: HostView,
): string =>
  health?.status === 'unhealthy'
    ? withLastLine(
        `it is unhealthy${host?.overload ? ' on an overloaded host' : ''}`,
        health.output?.trim().split('\n'),
      )
    : withLastLine(last_reason, last_lines)

/** For a job that runs at `up`. */
const findFailedJob = (service: ServiceView): LinkedFault | undefined => {
  const { state, trouble, is_blocked } = service
  if (state !== 'failed' || is_blocked) return undefined
  return {
    ...about(service),
    kind: 'job-failed',
    severity: 'warning',
    summary: `the job ${serviceKeyOf(service)} has failed`,
    detail: withLastLine(trouble?.reason, trouble?.lines),
    steps: [
      ...(trouble?.steps ?? []),
      { text: 'correct the cause, then run it again', command: 'serfnode up' },
    ],
  }
}

const findRetriedJob = (
  service: ServiceView,
  replicas: readonly ReplicaView[],
): LinkedFault | undefined => {
  const key = serviceKeyOf(service)
  const detail = replicas.map(({ run, status }) => explainFailingRun(run, status)).find(Boolean)
  if (!detail) return undefined
  const hasLog = replicas.some(({ status }) => status && mayHaveLog(status))
  return {
    ...about(service),
    kind: 'job-failed',
    severity: 'warning',
    summary: `the job ${key} keeps failing`,
    detail,
    steps: [adviseReading(key, hasLog)],
  }
}

/** Its id does not depend on the text, so a new text is no new alert. */
const findWarning = (service: ServiceView): LinkedFault | undefined => {
  if (service.warning === undefined) return undefined
  const key = serviceKeyOf(service)
  return {
    ...about(service),
    id: `warning/${key}`,
    kind: 'service-warning',
    severity: 'warning',
    summary: `${key} reports a problem`,
    detail: service.warning,
    steps: [adviseReading(key, true)],
  }
}

const findRollback = (service: ServiceView): LinkedFault | undefined => {
  const { trouble, version } = service
  if (!trouble || trouble.version === version) return undefined
  return {
    ...about(service),
    id: `release/${serviceKeyOf(service)}`,
    kind: 'rolled-back',
    severity: 'warning',
    summary: `the update of ${serviceKeyOf(service)} was rolled back`,
    detail: `${formatRelease(trouble)}: ${withLastLine(trouble.reason, trouble.lines)}`,
    steps: [{ text: 'correct the Compose file or the image, then', command: 'serfnode up' }],
  }
}
