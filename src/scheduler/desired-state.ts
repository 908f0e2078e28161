// A user's edits of the desired state of services: `up`, `scale` and `down`. Each
// validates first and throws SchedulerError or AddressError before it writes anything.

import type { Table } from '../cluster/store/table.ts'
import { SerfnodeError } from '../lib/errors.ts'
import { splitServiceKey, toServiceKey } from '../lib/replica-key.ts'
import type { Advice } from '../lib/steps.ts'
import { withoutOutage } from '../spec/service/members.ts'
import { clampReplicas } from '../spec/service/policies.ts'
import {
  findScalingObstacle,
  hostBoundResources,
  isJob,
  isOneOffSpec,
  type ProjectSpec,
  type ServiceSpec,
} from '../spec/service/service-spec.ts'
import { canRollBack, withNetworks } from './addresses/plan-edits.ts'
import {
  withoutRollbackTarget,
  wouldBypassOwner,
  wouldLeaveVolume,
  wouldRunAgain,
  wouldRunOnNewerData,
} from './automatic-rollback.ts'
import { checkConversions, recordSwitches } from './custody/conversions.ts'
import { recordProtection } from './custody/protection.ts'
import { checkDataLoss } from './data-locality.ts'
import { isServingFirstVersion } from './held-update.ts'
import { bindRuns } from './jobs/bind-runs.ts'
import { checkMemberUpdate, checkShrinking, fitMembers } from './members/member-edits.ts'
import { checkPaths, findPathHome } from './mounted-paths.ts'
import { withPendingRestarts } from './pending-restarts.ts'
import { findPortConflict } from './port-conflicts.ts'
import { resolveUpdate, type UpdateOptions } from './recreate.ts'
import { type FileContent, type RefreshedFiles, refreshFiles } from './refresh-files.ts'
import { type NewRelease, type ReleaseSource, recordReleases } from './releases/new-release.ts'
import {
  type ClusterState,
  type DesiredService,
  hostName,
  type ServiceEdit,
  type ServiceRecord,
} from './state.ts'
import type { ClusterView } from './view.ts'
import { writeEdits } from './write-edits.ts'

/** The codes are those of the HTTP API. */
export class SchedulerError extends SerfnodeError<'not-found' | 'conflict' | 'payload'> {}

export type UpRequest = UpdateOptions & ReleaseSource

/**
 * Creates or updates the services of a project, and returns the releases that this makes.
 * Services that it does not name are kept.
 */
export const applyProject = (
  table: Table,
  view: ClusterView,
  project: string,
  spec: ProjectSpec,
  options: UpRequest = {},
): NewRelease[] => {
  const edits = planProject(table, view, project, spec, options)
  writeEdits(table, view.self, withPendingRestarts(edits, view))
  recordProtection(table, view.state, project, Object.values(spec.services))
  recordSwitches(table, view.state, edits)
  return recordReleases(table, view, edits, options)
}

/** The edits that `applyProject` makes. */
export const planProject = (
  table: Pick<Table, 'now' | 'index'>,
  view: ClusterView,
  project: string,
  { services }: ProjectSpec,
  options: UpdateOptions,
): readonly ServiceEdit[] => {
  const edits = Object.entries(services).map(([name, spec]): ServiceEdit => {
    const serviceKey = toServiceKey(project, name)
    const resolved = resolveUpdate(serviceKey, spec, view, options)
    const service = planUpdate(
      serviceKey,
      resolved,
      findPathHome(resolved, view.state) ?? view.self,
      view,
    )
    const current = view.state.services.get(serviceKey)
    const slots = view.slots.filter((slot) => slot.serviceKey === serviceKey)
    const mayRollBack =
      options.rollback !== false &&
      !wouldRunAgain(slots) &&
      !(current && wouldRunOnNewerData(current, slots)) &&
      !wouldBypassOwner(service) &&
      !wouldLeaveVolume(serviceKey, service, view.state)
    return [serviceKey, mayRollBack ? service : withoutRollbackTarget(service)]
  })
  assertNoPortConflict(edits, view.state, project)
  const mayRedefine = options.recreate !== false
  const addressed = withNetworks(edits, view.state, { clock: table.now(), mayRedefine }).map(
    ([serviceKey, service]): ServiceEdit => [
      serviceKey,
      canRollBack(service) ? service : withoutRollbackTarget(service),
    ],
  )
  return bindRuns(addressed, view, table.index())
}

export const scaleServices = (
  table: Table,
  view: ClusterView,
  project: string,
  replicas: Readonly<Record<string, number>>,
): void => {
  const { self, state } = view
  const edits = Object.entries(replicas).map(([name, count]): ServiceEdit => {
    const serviceKey = toServiceKey(project, name)
    const service = withReplicaCount(serviceKey, count, state)
    refuse(checkShrinking(serviceKey, service.spec, view))
    return [serviceKey, service]
  })
  writeEdits(table, self, withNetworks(edits, state, { clock: table.now() }))
}

export const refreshServiceFiles = (
  table: Table,
  { self, state }: ClusterView,
  serviceKey: string,
  contents: readonly FileContent[],
): RefreshedFiles => {
  const service = requireService(serviceKey, state)
  const { spec, refreshed } = refreshFiles(service.spec, contents)
  if (refreshed.files.some(({ is_changed }) => is_changed)) {
    writeEdits(table, self, [[serviceKey, { ...service, spec }]])
  }
  return refreshed
}

/** Deletes the services `names` of a project, or all of them. */
export const deleteServices = (
  table: Table,
  { self, state }: ClusterView,
  project: string,
  names?: readonly string[],
): void => {
  const edits = [...state.services].flatMap(([serviceKey, service]): ServiceEdit[] => {
    const [serviceProject, name] = splitServiceKey(serviceKey)
    const isOneOff = isOneOffSpec(service.spec)
    if (serviceProject !== project || (names && !names.includes(name) && !isOneOff)) return []
    const mustStay = isOneOff && hasRunningEndpoint(serviceKey, state)
    return [
      [serviceKey, { ...service, ...(mustStay ? { isAbandoned: true } : { deleting: true }) }],
    ]
  })
  writeEdits(table, self, edits)
}

/** As in Compose, a one-off container that still runs keeps its networks. */
const hasRunningEndpoint = (serviceKey: string, { hosts }: ClusterState): boolean =>
  [...hosts.values()].some(({ network }) =>
    network?.endpoints.some(({ service, state }) => service === serviceKey && state !== 'reserved'),
  )

/** The service after `serfnode up` with `requested` on the host `origin`. */
export const planUpdate = (
  serviceKey: string,
  requested: ServiceSpec,
  origin: string,
  view: ClusterView,
): DesiredService => {
  const obstacle = checkConversions(view.state, serviceKey, requested)
  if (obstacle)
    throw new SchedulerError('conflict', `${serviceKey}: ${obstacle.text}`, {
      steps: obstacle.steps,
    })
  const current = view.state.services.get(serviceKey)
  if (!current || current.deleting)
    return { spec: withFittingMembers(serviceKey, requested, view), home: origin }

  // `serfnode scale` stays in effect until the count in the Compose file changes.
  const keepsScale =
    current.fileReplicas === requested.replicas &&
    !current.spec.autoscale &&
    findScalingObstacle(requested) === undefined
  // No rollback may run the old version of a job, so none is kept.
  const keepsVersions = !isJob(requested) && !isJob(current.spec)
  const replicas = requested.autoscale
    ? clampReplicas(current.spec.replicas, requested.autoscale)
    : (keepsScale ? current.spec : requested).replicas
  const next = {
    spec: withFittingMembers(serviceKey, { ...requested, replicas }, view),
    home: chooseHome(serviceKey, current, requested, origin, view.state),
    ...(keepsScale && { fileReplicas: requested.replicas }),
    ...(keepsVersions && current.lastStable && { lastStable: current.lastStable }),
  }
  refuse(checkDataLoss(serviceKey, next, view))

  // An update during a rollout falls back to the version that was stable before both.
  const isStable = current.converged || isServingFirstVersion(serviceKey, next.spec, view)
  const { replaces_at_once: _, ...stable } = withoutOutage(current.spec)
  const rollbackTarget = isStable ? stable : current.rollbackTarget
  if (!rollbackTarget || !keepsVersions) return next
  if (rollbackTarget.version === next.spec.version) return { ...next, converged: true }
  return { ...next, rollbackTarget, rollbackHome: current.rollbackHome ?? current.home }
}

const withFittingMembers = (
  serviceKey: string,
  requested: ServiceSpec,
  view: ClusterView,
): ServiceSpec => {
  const spec = { ...requested, replicas: fitMembers(serviceKey, requested, view) }
  refuse(checkMemberUpdate(serviceKey, spec, view))
  return spec
}

const refuse = (obstacle: Advice | undefined): void => {
  if (obstacle) throw new SchedulerError('conflict', obstacle.text, { steps: obstacle.steps })
}

/** Paths are specific to a host: with another host's paths a service would start on empty directories. */
const chooseHome = (
  serviceKey: string,
  current: ServiceRecord,
  requested: ServiceSpec,
  origin: string,
  state: ClusterState,
): string => {
  if (current.home === origin || !state.hosts.has(current.home)) return origin
  if (checkPaths(requested, current.home, state) && !checkPaths(requested, origin, state))
    return origin
  const added = hostBoundResources(requested).find(
    (resource) => !hostBoundResources(current.spec).includes(resource),
  )
  if (added === undefined) return current.home
  if (!current.spec.placement.has_data) return origin
  const home = hostName(state, current.home)
  const reason = `${serviceKey} has data and was started on ${home}, but the ${added} is on this host`
  throw new SchedulerError('conflict', `${reason}; run up on ${home}, or choose that host with -H`)
}

export const assertNoPortConflict = (...args: Parameters<typeof findPortConflict>): void => {
  const conflict = findPortConflict(...args)
  if (conflict) throw new SchedulerError('conflict', conflict)
}

export const requireService = (serviceKey: string, { services }: ClusterState): ServiceRecord => {
  const service = services.get(serviceKey)
  if (service && !service.deleting) return service
  throw new SchedulerError('not-found', `there is no service ${serviceKey}`)
}

export const withReplicaCount = (
  serviceKey: string,
  replicas: number,
  state: ClusterState,
): ServiceRecord => {
  const service = requireService(serviceKey, state)
  const { spec, fileReplicas } = service
  const obstacle = findScalingObstacle(spec)
  if (obstacle && (replicas > 1 || spec.placement.is_global)) {
    const message = `${serviceKey} cannot be scaled, because it has ${obstacle}`
    throw new SchedulerError('conflict', message)
  }
  const { min, max } = spec.autoscale ?? { min: 0, max: replicas }
  if (replicas > 0 && (replicas < min || replicas > max)) {
    const message = `${serviceKey} is autoscaled from ${min} to ${max} replicas; change min or max in the Compose file`
    throw new SchedulerError('conflict', message)
  }
  // The timeout of an earlier `up` is not for the replicas that this removes.
  const { replace_timeout: _, ...scaled } = { ...withoutOutage(spec), replicas }
  return { ...service, spec: scaled, fileReplicas: fileReplicas ?? spec.replicas }
}
