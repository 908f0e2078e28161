// A user's rollbacks. Each validates first, and throws SchedulerError or AddressError before it writes.

import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey, toServiceKey } from '../../lib/replica-key.ts'
import type { NextStep } from '../../lib/steps.ts'
import { findBypassedRoute } from '../../spec/ingress/bypasses.ts'
import { routeUrl } from '../../spec/ingress/routes.ts'
import { withoutOutage } from '../../spec/service/members.ts'
import { findScalingObstacle, isJob } from '../../spec/service/service-spec.ts'
import { withNetworks } from '../addresses/plan-edits.ts'
import { withCurrentSettings } from '../automatic-rollback.ts'
import {
  assertNoPortConflict,
  planUpdate,
  requireService,
  SchedulerError,
} from '../desired-state.ts'
import {
  type ClusterState,
  type DesiredService,
  previousVersion,
  type ServiceEdit,
  type ServiceRecord,
  type ServiceVersion,
} from '../state.ts'
import type { ClusterView } from '../view.ts'
import { checkVolumeForms } from '../volumes/replicated-volumes.ts'
import { writeEdits } from '../write-edits.ts'
import { findSpec, historyOf } from './lineage.ts'
import { recordReleases } from './new-release.ts'

export type RollbackRequest = {
  /** The id of the release to return to. Default: the previous stable version. */
  release?: string | undefined
  /** The rollback is refused unless it returns to this version. */
  version?: string | undefined
  /** The keys of the services that the same command rolls back next. */
  queue?: readonly string[] | undefined
  user?: string | undefined
}

type RevertRequest = {
  /** `from` is the version that the user has seen the service in. */
  services: readonly { service: string; release: string; from: string }[]
  user?: string | undefined
}

/** Updates a service to an earlier version, keeping the current replica count. */
export const rollbackService = (
  table: Table,
  view: ClusterView,
  serviceKey: string,
  { queue = [], user, ...target }: RollbackRequest = {},
): void => {
  const edit = planRollbackEdit(view, serviceKey, target)
  writeRollbacks(table, view, projectOfKey(serviceKey), [edit], user)
  writeEdits(table, view.self, queueRollbacks(queue, serviceKey, view.state))
}

/** Rolls back all of these services or none, as `up` has updated them: in one edit. */
export const revertServices = (
  table: Table,
  view: ClusterView,
  project: string,
  { services, user }: RevertRequest,
): void => {
  const byKey = new Map(services.map((each) => [toServiceKey(project, each.service), each]))
  const edits = [...byKey].map(([serviceKey, { release, from }]) => {
    if (requireService(serviceKey, view.state).spec.version !== from)
      throw changedMeanwhile(serviceKey)
    return planRollbackEdit(view, serviceKey, { release })
  })
  writeRollbacks(table, view, project, edits, user)
}

const changedMeanwhile = (serviceKey: string): SchedulerError =>
  new SchedulerError('conflict', `${serviceKey} has changed meanwhile; check it and retry`)

const planRollbackEdit = (
  view: ClusterView,
  serviceKey: string,
  { release, version: expectedVersion }: Pick<RollbackRequest, 'release' | 'version'>,
): ServiceEdit => {
  const current = requireService(serviceKey, view.state)
  if (isJob(current.spec)) {
    const reason = `${serviceKey} is a job, and a rollback would run its old version`
    throw new SchedulerError('conflict', reason, {
      steps: [{ text: 'to do that, change the file and run', command: 'serfnode up' }],
    })
  }
  const target = findRollbackTarget(serviceKey, current, view.state, release)
  if ('obstacle' in target)
    throw new SchedulerError('conflict', target.obstacle, { steps: target.steps })
  const [spec, { home }] = [withCurrentSettings(current.spec, target.spec), target]
  if (spec.version !== (expectedVersion ?? spec.version)) throw changedMeanwhile(serviceKey)
  const changed = checkVolumeForms(serviceKey, spec, view.state)
  if (changed) throw new SchedulerError('conflict', changed.text, { steps: changed.steps })
  const bypassed = findBypassedRoute(spec, view.state.routes?.get(serviceKey)?.routes ?? [])
  if (bypassed)
    throw new SchedulerError(
      'conflict',
      `that release of ${serviceKey} publishes port ${bypassed.port}, past the guard of ${routeUrl(bypassed)}`,
      { steps: [{ text: 'name its image in the file instead, and run', command: 'serfnode up' }] },
    )
  const replicas = findScalingObstacle(spec) ? spec.replicas : current.spec.replicas
  // The paths in that version refer to the host where it was deployed.
  const planned = planUpdate(serviceKey, { ...spec, replicas }, home, view)
  const service: DesiredService = {
    ...planned,
    isRollback: true,
    ...(planned.converged && { isReverting: true }),
    ...(current.fileReplicas !== undefined && { fileReplicas: current.fileReplicas }),
  }
  return [serviceKey, service]
}

const writeRollbacks = (
  table: Table,
  view: ClusterView,
  project: string,
  edits: readonly ServiceEdit[],
  user: string | undefined,
): void => {
  assertNoPortConflict(edits, view.state, project)
  writeEdits(table, view.self, withNetworks(edits, view.state, { clock: table.now() }))
  recordReleases(table, view, edits, { user })
}

/** The version that a rollback to the release with this id deploys, or why there is none. */
const findRollbackTarget = (
  serviceKey: string,
  service: ServiceRecord,
  state: ClusterState,
  releaseId: string | undefined,
): ServiceVersion | { obstacle: string; steps?: NextStep[] } => {
  if (releaseId === undefined)
    return previousVersion(service) ?? { obstacle: `${serviceKey} has no earlier version` }
  const history = historyOf(state, serviceKey)
  const release = history.releases.find(({ id }) => id === releaseId)
  if (!release)
    return {
      obstacle: `${serviceKey} has no such release`,
      steps: [{ text: 'see', command: 'serfnode history' }],
    }
  const kept = findSpec(release.version, service, history)
  if (!kept) {
    const reason = `the settings of release ${release.number} of ${serviceKey} are no longer kept`
    return {
      obstacle: reason,
      steps: [{ text: 'to deploy it again, restore its files and run', command: 'serfnode up' }],
    }
  }
  // `create` deployed it, but a rollback starts it.
  const { no_start: _, replaces_at_once: __, ...spec } = withoutOutage(kept.spec)
  return { spec, home: kept.home }
}

/** Marks the services that follow `first`, so that a rollback which is repeated can tell how far it came. */
const queueRollbacks = (
  queue: readonly string[],
  first: string,
  { services }: ClusterState,
): ServiceEdit[] =>
  [...services]
    .filter(
      ([key, { isRollbackQueued }]) => queue.includes(key) && key !== first && !isRollbackQueued,
    )
    .map(([key, service]) => [key, { ...service, isRollbackQueued: true }])
