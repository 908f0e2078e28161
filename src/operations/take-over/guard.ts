// Keeps a command from finding nothing to do, and succeeding, in a project that Docker Compose runs.

import { findHost } from '../../connect/nodes/find-host.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import type { CommandError } from '../../lib/command-error.ts'
import { mute } from '../../lib/terminal/screen.ts'
import { LABEL } from '../../runtime/labels.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import {
  findComposeContainers,
  isComposeContainer,
  isJournal,
  projectOf,
  runByComposeError,
  serviceOf,
  unfinishedError,
} from './compose-containers.ts'

/** What a command is about. */
export type CommandSubject = {
  /** Services, replicas, containers or volumes. Without any, the project of the options or the folder. */
  names: readonly string[]
  /** It also acts on nodes, which Compose may well have started. */
  takesNodes?: boolean
  /** A name may be a volume, and means a project before it means a service. */
  takesVolumes?: boolean
}

type CurrentProject = { name: string; services?: string[] | undefined }

/** Why the command must not go on. It reads no file unless the engine has containers of Compose. */
export const findComposeConflict = async (
  subject: CommandSubject,
  options: ProjectOptions,
  context: OperationContext,
): Promise<CommandError | undefined> => {
  const docker = await context.docker()
  const all = await docker.listContainers({ all: true, labels: [COMPOSE_PROJECT_LABEL] })
  const suspects = all.filter(
    (each) =>
      isJournal(each) ||
      (isComposeContainer(each) && !(subject.takesNodes && LABEL.image in each.Labels)),
  )
  if (suspects.length === 0) return undefined
  const current = await findCurrentProject(options, context)
  const meant = suspects.filter((each) => isMeant(each, subject, current?.name))
  for (const project of new Set(meant.map(projectOf))) {
    const enabled = project === current?.name ? current.services : undefined
    const containers = findComposeContainers(meant, project, enabled)
    const isUnfinished = all.some((each) => isJournal(each, project))
    if (containers.length === 0 && !isUnfinished) continue
    if (!containers.some(isAttached) && (await isDeployed(project, all, context))) continue
    return isUnfinished ? unfinishedError(project) : runByComposeError(project)
  }
  return undefined
}

const isMeant = (
  container: ContainerSummary,
  { names, takesVolumes }: CommandSubject,
  current: string | undefined,
): boolean => {
  const [project, service] = [projectOf(container), serviceOf(container)]
  if (names.length === 0) return project === current
  const volumes = container.Mounts.flatMap(({ Name = '' }) =>
    Name.startsWith(`${project}_`) ? Name : [],
  )
  const known = [
    primaryContainerName(container),
    `${project}/${service}`,
    ...(project === current ? [project, service] : []),
    ...(takesVolumes ? [project, `${project}/`, ...volumes] : []),
  ]
  // `web.2` is a replica, and `web=2` a scale.
  return names.some((name) => known.includes(name) || known.includes(name.replace(/[.=]\d+$/, '')))
}

const findCurrentProject = async (
  options: ProjectOptions,
  context: OperationContext,
): Promise<CurrentProject | undefined> => {
  const { resolveProject } = await import('../project/find-project.ts')
  const silent = { ...context, err: mute(context.err) }
  return resolveProject(options, silent, '').then(
    ({ name, project }) => ({ name, services: project && Object.keys(project.services) }),
    // A command that needs the file reports what is wrong with it.
    () => (options.projectName === undefined ? undefined : { name: options.projectName }),
  )
}

const isDeployed = async (
  project: string,
  containers: readonly ContainerSummary[],
  context: OperationContext,
): Promise<boolean> =>
  containers.some((each) => projectOf(each) === project && LABEL.replica in each.Labels) ||
  (await listDeployedServices(project, context)).length > 0

/** None if this host's node does not run. */
export const listDeployedServices = async (
  project: string,
  context: OperationContext,
): Promise<string[]> => {
  const host = await findHost(context)
  // This waits for a node that has just started, which would list no services yet.
  await host?.hosts()
  const services = (await host?.services()) ?? []
  return services.flatMap((service) => (service.project === project ? service.name : []))
}
