// Turns a node's children into tasks for the reconciler.
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { MountPoint } from '../../drivers/docker/container-types.ts'
import type { ChildDependency, ChildSettings } from '../../spec/types.ts'
import { childContainerName, getTaskId } from '../labels.ts'
import { parseEngineTime, toObservedContainer } from '../observed-container.ts'
import type { DesiredTasks } from '../reconciler/reconciler.ts'
import type { Task, TaskDependency } from '../reconciler/task.ts'
import { nodeVolumeScope } from '../volumes/owned-volumes.ts'
import { shareableMounts } from '../volumes/shareable-mounts.ts'
import { childContainer } from './child-container.ts'
import { childDocument } from './documents.ts'
import { isExternalContainer, type ObservedChildren } from './observe-children.ts'
import type { ParentNode } from './parent-node.ts'

type ChildTaskContext = {
  node: ParentNode
  /** Describes the roles and services that a child has to wait for now. */
  listAwaited(child: ChildSettings): readonly string[]
  /** What all children wait for before their first start. */
  startBlocker?: string | undefined
  /** Files for a child besides its configs and secrets, by path from the root. */
  extraFiles?: ((child: string) => Promise<readonly FileToWrite[]>) | undefined
}

export const toChildTasks = (
  children: readonly ChildSettings[],
  observed: ObservedChildren,
  context: ChildTaskContext,
): DesiredTasks => {
  // A node can be renamed while it is running, and another one can take its name.
  const containerName = observed.node.Name.replace(/^\//, '')
  const node = { ...context.node, containerName, inspect: observed.node }
  const volumeSources = findVolumeSources(observed, node)
  const tasks = children.map((settings): Task => {
    const task = toChildTask(settings, { ...context, node })
    const missing = settings.volumes_from.filter((source) => !volumeSources.has(source))
    return {
      ...task,
      imageId: observed.imageIds.get(settings.image),
      desired: missing.length === 0 ? childContainer(settings, node, volumeSources) : undefined,
      dependencies: [...task.dependencies, ...missing.map(toVolumeDependency)],
    }
  })
  return {
    tasks,
    containers: observed.children.map(toObservedContainer),
    downtimeEndedAt: parseEngineTime(observed.node.State.StartedAt),
    owner: { containerId: observed.node.Id, volumeScope: nodeVolumeScope(observed.node) },
  }
}

/** The part of a child's task that is known without observing the engine. */
export const toChildTask = (settings: ChildSettings, context: ChildTaskContext): Task => {
  const { name, image, pull, restart } = settings
  const { node, extraFiles } = context
  return {
    id: name,
    name,
    containerName: childContainerName(name, node.containerName),
    image,
    pull,
    dependencies: toStartDependencies(settings, context),
    restart,
    restartUnhealthy: settings.restart_unhealthy,
    sharesNodeNetwork: true,
    persistsManualStop: false,
    ...(extraFiles && { renderedFiles: () => extraFiles(name) }),
    meDocument: (container) => childDocument(node.memberId, container, node.inspect),
  }
}

const toStartDependencies = (
  settings: ChildSettings,
  { listAwaited, startBlocker }: ChildTaskContext,
): TaskDependency[] => {
  const blocks = 'first-start'
  const siblings = [...impliedDependencies(settings), ...settings.depends_on]
  const external = [...listAwaited(settings), ...(startBlocker ? [startBlocker] : [])]
  return [
    ...siblings.map(
      ({ child, condition }) => ({ type: 'task', taskId: child, condition, blocks }) as const,
    ),
    ...external.map((description) => ({ type: 'external', description, blocks }) as const),
    { type: 'start-order', blocks },
  ]
}

/** As in Compose, `volumes_from` and `links` imply `depends_on`. */
const impliedDependencies = ({ name, volumes_from, links }: ChildSettings): ChildDependency[] =>
  [
    ...volumes_from.filter((source) => !isExternalContainer(source)),
    ...links.map(({ child }) => child),
  ]
    .filter((child) => child !== name)
    .map((child) => ({ child, condition: 'service_started' }))

const toVolumeDependency = (source: string): TaskDependency => ({
  type: 'external',
  description: isExternalContainer(source)
    ? source.replace(':', ' ')
    : `the volumes of child ${source}`,
  blocks: 'create',
})

/** The mounts of every existing container that `volumes_from` can name, by that name. */
const findVolumeSources = (
  { children, externalContainers }: ObservedChildren,
  node: ParentNode,
): Map<string, readonly MountPoint[]> =>
  new Map([
    ...children.map(({ Config, Mounts }) => [getTaskId(Config.Labels) ?? '', Mounts] as const),
    ...[...externalContainers].map(
      ([source, { Mounts }]) => [source, shareableMounts(Mounts, node)] as const,
    ),
  ])
