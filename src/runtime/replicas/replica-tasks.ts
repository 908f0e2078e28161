// Turns the replicas of a rollout plan into tasks for the reconciler.

import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { DEFAULT_UNHEALTHY_RESTARTS } from '../../spec/container/restart.ts'
import { boundHostPorts, canPublish, type HostPort } from '../../spec/service/host-ports.ts'
import { keptVolume } from '../../spec/service/replicated-volumes.ts'
import { isJob, isRestartedWhenUnhealthy, isSystemSpec } from '../../spec/service/service-spec.ts'
import type { UnhealthyRestarts } from '../../spec/types.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'
import { withNetworks } from '../networks/container-networks.ts'
import type { ReplicaNetworking } from '../networks/replica-networks.ts'
import type { DesiredContainer, Task, TaskDependency } from '../reconciler/task.ts'
import { newApiToken, withApiAccess } from './api-access.ts'
import type { HostAssignments } from './assignments.ts'
import { joinNamespaces, type OwnerContext } from './join-namespaces.ts'
import { asMember } from './member-files.ts'
import { type ReplicaEnvironment, replicaContainer, replicaName } from './replica-container.ts'
import { findImageFetch } from './required-images.ts'
import { PORT_PUBLISHER, type Replica } from './rollout.ts'

export type ReplicaTaskContext = ReplicaEnvironment & {
  assignments: HostAssignments
  /** The images that are being fetched, by image id. */
  fetching: ReadonlyMap<string, ImageFetchProgress>
  /** By replica id. */
  desiredStates?: ReadonlyMap<string, Task['desiredState']>
  /** By replica id. */
  networking?: ReadonlyMap<string, ReplicaNetworking>
  owners?: OwnerContext
  /** The file of a member, or none. */
  memberFiles?: ((replica: Replica) => FileToWrite[]) | undefined
  /** Renders the templates of a replica. */
  renderFiles?: ((replica: Replica) => Promise<readonly FileToWrite[]>) | undefined
  /** Resolves when the container `id` can have these host ports. */
  waitForPorts?:
    | ((id: string, ports: readonly HostPort[], signal: AbortSignal) => Promise<void>)
    | undefined
}

export const toReplicaTask = (replica: Replica, context: ReplicaTaskContext): Task => {
  const { id, project, service, number, spec, intent } = replica
  const { renderFiles } = context
  const name = replicaName(replica)
  const desired = intent === 'run' ? toDesiredContainer(replica, context) : undefined
  const task: Task = {
    id,
    name,
    containerName: name,
    image: context.images.get(spec.version) ?? spec.image,
    // The image fetcher gets the exact image that the spec pins.
    pull: 'never',
    desired,
    requiredVolumes: context.assignments[project]?.services[service]?.volumes?.[number],
    waitForPorts: canPublish(spec) ? toPortWait(desired, context) : undefined,
    dependencies: [
      ...(intent === 'run' ? toDependencies(replica, context) : toKeptDependencies(replica)),
      ...(context.networking?.get(id)?.dependencies ?? []),
    ],
    restart: intent === 'drain' ? { policy: 'no' } : spec.restart,
    // A container that has never run is not started just to be replaced or removed.
    desiredState: intent === 'run' ? context.desiredStates?.get(id) : 'created',
    restartUnhealthy: toUnhealthyRestarts(replica),
    preStart: intent === 'run' ? toPreStart(replica, context) : undefined,
    ...((spec.templates || isSystemSpec(spec)) &&
      renderFiles && { renderedFiles: () => renderFiles(replica) }),
    sharesNodeNetwork: false,
    persistsManualStop: true,
    ...(keptVolume(spec) && { reportsProgress: true }),
  }
  return joinNamespaces(task, replica, context.owners)
}

const toDesiredContainer = (replica: Replica, context: ReplicaTaskContext): DesiredContainer => {
  const { body, files, ...container } = replicaContainer(replica, context)
  const plain = {
    ...container,
    body: asMember(body, replica),
    files: async () => [...((await files?.()) ?? []), ...(context.memberFiles?.(replica) ?? [])],
  }
  const desired = replica.spec.uses_api
    ? { ...plain, body: withApiAccess(plain.body, newApiToken()) }
    : plain
  const settings = context.networking?.get(replica.id)?.settings
  return settings ? { ...desired, ...withNetworks(desired.body, settings) } : desired
}

const toPortWait = (
  desired: DesiredContainer | undefined,
  { waitForPorts }: ReplicaTaskContext,
): Task['waitForPorts'] => {
  const ports = boundHostPorts(desired?.body.HostConfig?.PortBindings)
  if (ports.length === 0) return undefined
  return waitForPorts && ((id, signal) => waitForPorts(id, ports, signal))
}

/** An old version is restarted regardless of what its successor waits for. A job's never is. */
const toKeptDependencies = ({ spec }: Replica): TaskDependency[] =>
  isJob(spec) ? [{ type: 'external', description: 'its removal', blocks: 'every-start' }] : []

const toPreStart = (
  { project, service, number, spec }: Replica,
  { assignments }: ReplicaTaskContext,
): Task['preStart'] => {
  const role = assignments[project]?.services[service]?.sharedHookRoles?.[number] ?? 'skip'
  return spec.hooks?.pre_start && { hooks: spec.hooks.pre_start, role }
}

const toUnhealthyRestarts = ({ service, spec }: Replica): UnhealthyRestarts => {
  const isExempt = !isRestartedWhenUnhealthy(spec) || service === PORT_PUBLISHER
  return spec.restart_unhealthy ?? { ...DEFAULT_UNHEALTHY_RESTARTS, ...(isExempt && { times: 0 }) }
}

/** The scheduler evaluates `depends_on`, because the other service may run on any host. */
const toDependencies = (
  { project, service, number, spec }: Replica,
  { assignments, fetching }: ReplicaTaskContext,
): TaskDependency[] => {
  const image = findImageFetch(spec, fetching)
  const { waitingFor, tentative } = assignments[project]?.services[service] ?? {}
  const unmet = [...(image ? [image.description] : []), ...(waitingFor?.[number] ?? [])].map(
    (description): TaskDependency => ({ type: 'external', description, blocks: 'every-start' }),
  )
  return tentative?.includes(number) ? [...unmet, FAILOVER] : unmet
}

const FAILOVER: TaskDependency = {
  type: 'external',
  description: 'its old host to count as down',
  blocks: 'start',
}
