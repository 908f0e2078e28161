// The response of `GET /v1/projects`: the state of each service across all hosts, which `serfnode
// up` waits on. Field names and the values of `state` are part of the HTTP API.

import type { InferReadonly } from '../lib/described-schemas.ts'
import { splitServiceKey } from '../lib/replica-key.ts'
import type { ServicePorts } from '../runtime/ports/port-status.ts'
import { listSlowDrains, listUnconfirmedServices } from '../scheduler/addresses/drains.ts'
import { createDependencyChecker, formatDependency } from '../scheduler/dependencies.ts'
import { describeObstacle } from '../scheduler/dependency-obstacles.ts'
import { listUnmetPlacements } from '../scheduler/held-by-data.ts'
import { groupByService, type Slot } from '../scheduler/slots.ts'
import { previousVersion, type ServiceRecord } from '../scheduler/state.ts'
import { type ClusterView, isWorking, servicesWithClaims } from '../scheduler/view.ts'
import { diffSpecs } from '../spec/service/diff-specs.ts'
import { formatSchedule } from '../spec/service/policies.ts'
import { isOneOffSpec, isSuspended } from '../spec/service/service-spec.ts'
import { listAwaitedMembers, toServiceMemberFields } from './member-view.ts'
import type { LegacyPorts } from './migrations/project-ports.ts'
import { toMountViews } from './mount-view.ts'
import { referToRelease } from './release-reference.ts'
import { deriveReplicaState } from './replica-state.ts'
import type { ProjectServiceSchema } from './schema/service.ts'
import { determineStatus, failed, type StatusContext } from './service-status.ts'

export type ServiceView = InferReadonly<typeof ProjectServiceSchema>

/** `localPorts` are the ports that this host publishes, by service key. */
export const toServiceViews = (
  view: ClusterView,
  localPorts: ReadonlyMap<string, ServicePorts>,
  legacyPorts: LegacyPorts = new Map(),
): ServiceView[] => {
  const liveHosts = [...view.state.hosts].filter(([id]) => isWorking(view, id))
  const context: StatusContext = {
    view,
    slotsByService: groupByService(view.slots),
    liveHosts,
    releasing: new Set([
      ...servicesWithClaims(view, 'releasing'),
      ...liveHosts.flatMap(([, host]) => listUnconfirmedServices(view, host)),
    ]),
    legacyPorts,
    localPorts,
    dependencies: createDependencyChecker(view),
  }
  const slowDrains = liveHosts.flatMap(([, host]) => listSlowDrains(view, host))
  return [...view.state.services]
    .filter(([, { spec }]) => !isOneOffSpec(spec))
    .map(([key, service]) => {
      const awaited = new Set(
        slowDrains.flatMap((each) => (each.service === key ? each.awaited : [])),
      )
      return {
        ...toServiceView(key, service, context),
        ...(awaited.size > 0 && { awaited_routers: [...awaited] }),
      }
    })
}

const toServiceView = (
  serviceKey: string,
  service: ServiceRecord,
  context: StatusContext,
): ServiceView => {
  const { spec, rolloutFailure } = service
  const previous = previousVersion(service)?.spec
  const [project, name] = splitServiceKey(serviceKey)
  const slots = context.slotsByService.get(serviceKey) ?? []
  const misplaced = listUnmetPlacements(slots, context.view.state)
  const mounts = toMountViews(service, slots)
  const status = determineStatus(serviceKey, service, context)
  const rollback = describeRollback(service, status.state)
  const refer = (version: string) => referToRelease(context.view.state, serviceKey, version)
  return {
    project,
    name,
    image: spec.image,
    ...refer(spec.version),
    wanted: slots.length,
    ...(spec.in_place && { in_place: true }),
    ...(previous && {
      previous: {
        image: previous.image,
        ...refer(previous.version),
        in_place: previous.in_place,
        differs: diffSpecs(spec, previous),
      },
    }),
    ...(rolloutFailure && {
      trouble: { ...rolloutFailure, ...refer(rolloutFailure.version) },
      rolled_back_from: rolloutFailure.version,
    }),
    ...status,
    ...(rollback && { rollback }),
    ready: slots.filter((slot) => deriveReplicaState(slot, context.view.liveness).isReady).length,
    ...toServiceMemberFields(spec, slots, context.view),
    open_at:
      context.localPorts.get(serviceKey)?.open ??
      context.legacyPorts.get(project)?.at.get(name) ??
      [],
    ...(spec.networking && {
      networks: spec.networking.attachments.map(({ network }) => network.name),
    }),
    ...describeDependencies(serviceKey, service, context),
    ...(mounts.length > 0 && { mounts }),
    ...(misplaced.length > 0 && { misplaced }),
    ...(service.run && { run: service.run.id }),
    ...(spec.schedule && {
      schedule: formatSchedule(spec.schedule),
      wanted: isSuspended(spec) ? 0 : 1,
    }),
    replicas: slots.flatMap((slot) => describeReplica(slot, context) ?? []),
  }
}

const describeRollback = (
  { isRollback, isRollbackQueued, isReverting, converged, rolloutFailure }: ServiceRecord,
  state: ServiceView['state'],
): ServiceView['rollback'] => {
  if (isRollbackQueued) return 'queued'
  if (!isRollback || rolloutFailure || state === 'failed') return undefined
  const isChanging = state === 'updating' || state === 'starting'
  return isChanging && (isReverting || !converged) ? 'running' : 'done'
}

const isRestartDue = ({ service }: Slot, run: string, context: StatusContext): boolean =>
  (service.pendingRestarts ?? []).some(({ dependency, version, runs }) => {
    const current = context.view.state.services.get(dependency)
    if (!current || current.spec.version === version || !runs.includes(run)) return false
    return determineStatus(dependency, current, context).state === 'ready'
  })

const describeReplica = (
  slot: Slot,
  context: StatusContext,
): ServiceView['replicas'][number] | undefined => {
  const { view, dependencies } = context
  const { report } = deriveReplicaState(slot, view.liveness)
  if (!report) return undefined
  const { status, version } = report
  // Its host runs the stable version while the update is held, and reports no wait.
  const unmet = version === slot.service.rollbackTarget?.version ? dependencies.unmet(slot) : []
  const awaited = [...unmet.map(formatDependency), ...listAwaitedMembers(slot, view)]
  return {
    ...status,
    ...(version && { version }),
    ...(isRestartDue(slot, status.since, context) && { restart_due: true }),
    ...(awaited.length > 0 && { waiting_for: awaited }),
  }
}

const describeDependencies = (
  serviceKey: string,
  { spec: { needs } }: ServiceRecord,
  { dependencies }: StatusContext,
): Pick<ServiceView, 'needs' | 'restarts_with' | 'skips' | 'unchecked'> => {
  const restartsWith = needs.flatMap(({ service, restart }) => (restart ? service : []))
  const skips = dependencies.skipped(serviceKey).flatMap(({ service, obstacle }) => {
    if (!obstacle) return []
    const { text, steps } = describeObstacle(service, obstacle)
    return { service, reason: text, ...(steps && { steps }) }
  })
  const unchecked = dependencies.unchecked(serviceKey)
  return {
    needs: needs.map(({ service }) => service),
    ...(restartsWith.length > 0 && { restarts_with: restartsWith }),
    ...(skips.length > 0 && { skips }),
    ...(unchecked.length > 0 && { unchecked }),
  }
}

/** For when a live host's records do not arrive: unfinished services would never be seen to finish. */
export const failUnfinishedServices = (
  services: readonly ServiceView[],
  reason: string,
): ServiceView[] =>
  services.map((service) =>
    ['starting', 'updating', 'stopping'].includes(service.state)
      ? { ...service, ...failed(service, reason) }
      : service,
  )
