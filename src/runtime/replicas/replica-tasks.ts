// Turns the replicas of a rollout plan into tasks for the reconciler.
import type { UnhealthyRestarts } from '../../spec/types.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'
import type { Task, TaskDependency } from '../reconciler/task.ts'
import type { HostAssignments } from './assignments.ts'
import { PORT_PUBLISHER } from './published-ports.ts'
import { type ReplicaEnvironment, replicaContainer, replicaName } from './replica-container.ts'
import type { Replica } from './rollout.ts'

export type ReplicaTaskContext = ReplicaEnvironment & {
  assignments: HostAssignments
  /** The images that are being fetched, by image id. */
  fetching: ReadonlyMap<string, ImageFetchProgress>
}

/** A Compose file has no setting for restarting unhealthy containers. */
const RESTART_UNHEALTHY: UnhealthyRestarts = { after: 60_000, times: 3 }

export const toReplicaTask = (replica: Replica, context: ReplicaTaskContext): Task => {
  const { id, service, spec, intent } = replica
  const name = replicaName(replica)
  return {
    id,
    name,
    containerName: name,
    image: context.images.get(spec.version) ?? spec.image,
    // The image fetcher gets the exact image that the spec pins.
    pull: 'never',
    desired: intent === 'run' ? replicaContainer(replica, context) : undefined,
    // An old version is restarted regardless of what its successor waits for.
    dependencies: intent === 'run' ? toDependencies(replica, context) : [],
    restart: intent === 'drain' ? { policy: 'no' } : spec.restart,
    restartUnhealthy:
      service === PORT_PUBLISHER ? { ...RESTART_UNHEALTHY, times: 0 } : RESTART_UNHEALTHY,
    sharesNodeNetwork: false,
    persistsManualStop: true,
  }
}

/** The scheduler evaluates `depends_on`, because the other service may run on any host. */
const toDependencies = (
  { project, service, number, spec }: Replica,
  { assignments, fetching }: ReplicaTaskContext,
): TaskDependency[] => {
  const image = fetching.get(spec.image_id)
  const services = assignments[project]?.services[service]?.waitingFor?.[number] ?? []
  return [...(image ? [image.description] : []), ...services].map((description) => ({
    type: 'external',
    description,
    blocks: 'every-start',
  }))
}
