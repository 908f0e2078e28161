// Describes the hosts, services, replicas and volumes of a cluster as observations for the timeline.

import { UNREACHABLE } from '../cluster/catalog/display-state.ts'
import { hasAnnouncedLeave } from '../scheduler/departed-hosts.ts'
import { isDegraded } from '../scheduler/health/host-health.ts'
import { hasFailed } from '../scheduler/jobs/run-status.ts'
import { isDown } from '../scheduler/liveness.ts'
import { groupByService, isOwnerUp, type Slot } from '../scheduler/slots.ts'
import { hostName, type ServiceRecord } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { referToRelease } from '../views/release-reference.ts'
import { deriveReplicaState } from '../views/replica-state.ts'
import { formatRelease } from '../views/text/release-id.ts'
import { listTransferEvents } from '../views/transfer-events.ts'
import type { Observation, Observations, StatusLevel } from './timeline.ts'

/** `text` follows the subject's name. Undefined for a transient state. */
type Description =
  | [level: StatusLevel, text: string, changeKey?: string | undefined, steps?: Slot['steps']]
  | undefined

type Subject = { name: string; about: readonly string[] }

export const observeCluster = (view: ClusterView): Observations => {
  const observations = new Map<string, Observation | undefined>()
  const add = ({ name, about }: Subject, topic: string, description: Description): void => {
    const [level, text, changeKey, steps] = description ?? []
    observations.set(
      `${about[0]} ${topic}`,
      level && { level, text: `${name} ${text}`, about, changeKey, ...(steps && { steps }) },
    )
  }

  for (const [id, { name }] of view.state.hosts) {
    add({ name, about: [`host/${id}`] }, 'state', describeHost(id, view))
  }
  const slotsByService = groupByService(view.slots)
  for (const [serviceKey, service] of view.state.services) {
    if (service.spec.one_off_of !== undefined) continue
    const subject = { name: serviceKey, about: [`service/${serviceKey}`] }
    add(subject, 'version', describeVersion(serviceKey, service, view))
    if (!service.spec.placement.is_global) add(subject, 'count', describeCount(service))
    for (const slot of slotsByService.get(serviceKey) ?? []) {
      // The runs of a frequent job would crowd out everything else.
      if (service.spec.schedule && !hasFailed(slot.run?.state)) continue
      const replica = replicaSubject(slot)
      add(replica, 'placement', describePlacement(slot, view))
      add(replica, 'state', describeReplica(slot, view))
    }
  }
  for (const [changeKey, { level, text, steps, transfer }] of listTransferEvents(view)) {
    const { id, from, to, volumes } = transfer
    const services = volumes.flatMap(({ service }) => (service ? `service/${service}` : []))
    // The dashboard would take the level for the state of a service or host that came first.
    const about = [...new Set([`transfer/${id}`, ...services, `host/${to}`, `host/${from}`])]
    observations.set(changeKey, { level, text, steps, about, changeKey, isEvent: true })
  }
  return observations
}

const replicaSubject = ({ key, serviceKey, number, globalHost, owner }: Slot): Subject => ({
  name: `${serviceKey}.${number}`,
  about: [
    `replica/${key}${globalHost ? `/${globalHost}` : ''}`,
    `service/${serviceKey}`,
    ...(owner ? [`host/${owner.host}`] : []),
  ],
})

const describeHost = (id: string, { state, liveness }: ClusterView): Description => {
  if (liveness.get(id) === 'unattended') return ['down', 'runs without its node']
  if (isDown(liveness.get(id))) {
    return hasAnnouncedLeave(state, id) ? ['off', 'has left'] : ['down', `is ${UNREACHABLE}`]
  }
  if (liveness.get(id) !== 'up') return undefined
  if (isDegraded(state, id)) return ['down', 'is degraded: its Docker engine does not answer']
  return state.hostSpecs.get(id)?.isDrained ? ['off', 'is drained'] : ['ok', 'is up']
}

const describeVersion = (
  serviceKey: string,
  service: ServiceRecord,
  { state }: ClusterView,
): Description => {
  const { spec, rollbackTarget, rolloutFailure, deleting, isRollback } = service
  const version = `${spec.image}, ${formatRelease(referToRelease(state, serviceKey, spec.version))}`
  if (deleting) return ['off', 'is removed']
  if (rolloutFailure) {
    return ['warn', `rolls back to ${version}, because its update failed: ${rolloutFailure.reason}`]
  }
  return rollbackTarget
    ? ['busy', `is being ${isRollback ? 'rolled back' : 'updated'} to ${version}`]
    : ['off', `uses ${version}`]
}

const describeCount = ({ spec: { replicas } }: ServiceRecord): Description => [
  'off',
  `is set to ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}`,
]

const describePlacement = (slot: Slot, { state, liveness }: ClusterView): Description => {
  const { owner } = slot
  if (owner?.claim.phase !== 'active' || !isOwnerUp(slot, liveness)) return undefined
  const { report, reason } = owner.claim
  const host = hostName(state, owner.host)
  // A replica that is already ready has run there all along, as through a partition, so the reason
  // for its placement is old.
  return ['busy', report?.isReady ? `is kept on ${host}` : `goes to ${host}: ${reason}`, owner.host]
}

const describeReplica = (slot: Slot, view: ClusterView): Description => {
  const { owner, blocked, steps } = slot
  const { report, state, isLive } = deriveReplicaState(slot, view.liveness)
  if (!owner || !report || !isLive) {
    return blocked === undefined
      ? undefined
      : ['down', `is not running: ${blocked}`, undefined, steps]
  }
  const { last_reason = '' } = report.status
  const onHost = `on ${hostName(view.state, owner.host)}`
  if (state === 'unknown') return undefined
  if (state === 'done') return ['off', `has finished ${onHost}`]
  if (state === 'stopped') return ['warn', `was stopped or restarted manually ${onHost}`]
  if (state === 'crash-loop' || state === 'backoff' || state === 'failed')
    return ['down', `failed ${onHost}: ${last_reason}`]
  if (state === 'unhealthy') return ['down', `is unhealthy ${onHost}`]
  // A replica that keeps failing may be ready between two failures.
  return report.isReady && !report.trouble ? ['ok', `is ready ${onHost}`] : undefined
}
