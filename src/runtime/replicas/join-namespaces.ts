// `service:NAME` in `network_mode`, `pid` and `ipc`: points a replica's task at the container of
// each owner, which the scheduler keeps on the same host. Without them it gets no container. Pure.

import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { namespaceOwners } from '../../spec/service/namespaces.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { awaitsPostStart } from '../hooks/hook-state.ts'
import { joinedContainers, LABEL } from '../labels.ts'
import { type ObservedContainer, runKey } from '../observed-container.ts'
import type { ReconcilerMemory } from '../reconciler/memory.ts'
import { hasNamespaces } from '../reconciler/shared-namespaces.ts'
import type { Task, TaskDependency } from '../reconciler/task.ts'
import { isReady } from './readiness.ts'
import type { Replica } from './rollout.ts'

export type OwnerContext = {
  replicas: readonly Replica[]
  containers: readonly ObservedContainer[]
  /** Its `post_start` hooks have succeeded. */
  hasStarted(container: ObservedContainer): boolean
  isReady(container: ObservedContainer): boolean
}

export const toOwnerContext = (
  replicas: readonly Replica[],
  containers: readonly ObservedContainer[],
  memory: ReconcilerMemory,
  now: number,
): OwnerContext => ({
  replicas,
  containers,
  hasStarted: (container) => !awaitsPostStart(container, memory.hookRecords.get(runKey(container))),
  isReady: (container) => isReady(container, memory, now),
})

const NO_OWNERS: OwnerContext = {
  replicas: [],
  containers: [],
  hasStarted: () => false,
  isReady: () => false,
}

export const joinNamespaces = (task: Task, replica: Replica, context = NO_OWNERS): Task => {
  const names = namespaceOwners(replica.spec)
  if (names.length === 0 || replica.intent !== 'run') return task
  const owners = findOwners(replica, context)
  // `serfnode create` starts no owner, and needs only their containers.
  const awaited = names.filter(
    (name) => task.desiredState !== 'created' || !owners.has(name) || isMount(replica.spec, name),
  )
  const unmet = awaited.filter((name) => !isUsable(replica.spec, name, owners.get(name), context))
  const dependencies = [
    // The scheduler waits for the same services, on any host.
    ...task.dependencies.filter(
      (each) => each.type !== 'external' || !unmet.includes(each.description),
    ),
    ...unmet.map((name) => awaitOwner(replica.spec, name)),
  ]
  if (owners.size < names.length) return { ...task, dependencies, joins: [], desired: undefined }
  const ids = new Map([...owners].map(([name, { id }]) => [name, id]))
  const { desired } = task
  return {
    ...task,
    dependencies,
    joins: [...ids.values()],
    desired: desired && { ...desired, body: withNamespaces(desired.body, replica.spec, ids) },
  }
}

const isMount = ({ replicated }: ServiceSpec, name: string): boolean =>
  replicated?.some(({ service }) => service === name) === true

/** `ids`: by service name, the container of each owner. */
export const withNamespaces = (
  body: ContainerCreate,
  { networking }: ServiceSpec,
  ids: ReadonlyMap<string, string>,
): ContainerCreate => {
  const { network, pid, ipc } = networking?.namespaces ?? {}
  const mode = (name: string): string => `container:${ids.get(name)}`
  return {
    ...body,
    Labels: { ...body.Labels, [LABEL.joins]: [...ids.values()].join() },
    HostConfig: {
      ...body.HostConfig,
      ...(network !== undefined && { NetworkMode: mode(network) }),
      ...(pid !== undefined && { PidMode: mode(pid) }),
      ...(ipc !== undefined && { IpcMode: mode(ipc) }),
    },
  }
}

/** By service name: the owners' containers, except those that are about to be replaced. */
const findOwners = (
  { project, service, spec }: Replica,
  context: OwnerContext,
  visited: readonly string[] = [],
): Map<string, ObservedContainer> => {
  const path = [...visited, service]
  const findCurrent = (name: string): ObservedContainer | undefined => {
    const owner = context.replicas.find(
      (each) => each.project === project && each.service === name && each.number === 1,
    )
    if (owner?.intent !== 'run' || path.includes(name)) return undefined
    const ownOwners = [...findOwners(owner, context, path).values()].map(({ id }) => id)
    return context.containers.find(
      ({ taskId, specHash, status, labels, isStale, isEvicted }) =>
        taskId === owner.id &&
        specHash === owner.spec.version &&
        !(isStale || isEvicted || status === 'dead' || status === 'removing') &&
        joinedContainers(labels).join() === ownOwners.join(),
    )
  }
  return new Map(
    namespaceOwners(spec).flatMap((name) => {
      const container = findCurrent(name)
      return container ? [[name, container] as const] : []
    }),
  )
}

const needsHealth = (spec: ServiceSpec, name: string): boolean =>
  isMount(spec, name) ||
  spec.needs.some(({ service, condition }) => service === name && condition === 'service_healthy')

const isUsable = (
  spec: ServiceSpec,
  name: string,
  container: ObservedContainer | undefined,
  { isReady, hasStarted }: OwnerContext,
): boolean =>
  container !== undefined &&
  hasNamespaces(container) &&
  (needsHealth(spec, name) ? isReady : hasStarted)(container)

/** `depends_on` applies to every start: a VPN that has just started has no firewall yet. */
const awaitOwner = (spec: ServiceSpec, name: string): TaskDependency => ({
  type: 'external',
  description: needsHealth(spec, name) ? `${name} to be healthy` : name,
  blocks: 'every-start',
})
