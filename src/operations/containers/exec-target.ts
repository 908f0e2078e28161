// Finds the container for `exec`. Asking the node costs as much as the exec itself, so it is left
// out if no other host can have a better match than this engine.

import { connectClusterEngines } from '../../connect/engine/cluster-engines.ts'
import { type ChildContainer, findChildContainer } from '../../connect/nodes/find-child.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { isDraining } from './container-states.ts'
import { listEngineContainers, requireRunningContainer } from './project-containers.ts'
import {
  findCurrentFile,
  notRunningError,
  type ReplicaContainer,
  selectReplicas,
} from './replicas.ts'

type ExecTarget = { service: string; index?: number | undefined }

type NamedProject = { name: string; project?: ComposeProject | undefined }

/** Only the node knows the primary, and only the file that there is none. */
const findLocalReplica = async (
  { name: project, project: file }: NamedProject,
  { service, index: named }: ExecTarget,
  context: OperationContext,
) => {
  const definition = file?.services[service]
  const index = named ?? (definition && !definition['x-serfnode']?.primary ? 1 : undefined)
  if (index === undefined) return undefined
  const engine = { docker: await context.docker(), host: '', isLocal: true }
  const [only, other] = await listEngineContainers(engine, { project, services: [service], index })
  return only?.isUp && !other && !isDraining(only) ? only : undefined
}

/** The running container of `index`, or else of the primary, or else that with the lowest number. */
export const findServiceContainer = async (
  named: NamedProject,
  { service, index }: ExecTarget,
  context: OperationContext,
): Promise<ChildContainer> =>
  (await findLocalReplica(named, { service, index }, context)) ??
  requireRunningContainer(
    await connectClusterEngines(context),
    { project: named.name, service, index, withOneOffs: true },
    context,
  )

/** A service takes precedence over a node or role of its name. */
export const findExecContainer = async (
  options: ProjectOptions & ExecTarget,
  context: OperationContext,
): Promise<ChildContainer> => {
  const { service, index } = options
  const project = await findCurrentFile(options, context)
  const name = options.projectName ?? project?.name
  const local = name && (await findLocalReplica({ name, project }, options, context))
  if (local) return local
  let replicas: ReplicaContainer[]
  try {
    replicas = await selectReplicas(service, options, context)
  } catch (error) {
    const isUnknown = error instanceof CommandError && error.code === 'not-found'
    const child = isUnknown && (await findChildContainer(service, index, context))
    if (child) return child
    throw error
  }
  const replica = replicas.find(({ isUp }) => isUp)
  if (replica) return replica
  throw notRunningError(index === undefined ? service : `${service}.${index}`)
}
