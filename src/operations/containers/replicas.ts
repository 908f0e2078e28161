import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { readEachEngine } from '../../connect/engine/cluster-engines.ts'
import { findHost } from '../../connect/nodes/find-host.ts'
import { connectEnginesFromAnyMember } from '../../connect/nodes/gateway.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { parseReplicaId, toServiceKey } from '../../lib/replica-key.ts'
import { mute } from '../../lib/terminal/screen.ts'
import { LABEL } from '../../runtime/labels.ts'
import { PORT_PUBLISHER } from '../../runtime/replicas/rollout.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { replicaName, replicaReason } from '../../views/text/replica-labels.ts'
import type { OperationContext } from '../context.ts'
import { findProject, type ProjectOptions } from '../project/find-project.ts'
import { findPrimaryNumber } from './primary.ts'

/** A container of a service. */
export type ReplicaContainer = {
  /** The engine of its host. */
  docker: Docker
  containerId: string
  container: string
  project: string
  service: string
  number: number
  isUp: boolean
}

/** All service containers on this engine, sorted by name. */
export const listReplicas = async (docker: Docker): Promise<ReplicaContainer[]> =>
  toReplicas(docker, await docker.listContainers({ all: true, labels: [LABEL.replica] }))

export const toReplicas = (
  docker: Docker,
  containers: readonly ContainerSummary[],
): ReplicaContainer[] =>
  containers
    .filter(({ Labels }) => LABEL.replica in Labels)
    .map((summary) => ({
      docker,
      containerId: summary.Id,
      container: primaryContainerName(summary),
      ...parseReplicaId(summary.Labels[LABEL.replica] ?? ''),
      isUp: summary.State === 'running',
    }))
    .filter(({ service }) => service !== PORT_PUBLISHER)
    .sort((a, b) => (a.container < b.container ? -1 : 1))

type ReplicaIdentity = { project: string; service: string; number?: number; container?: string }

/** Matches a service, `project/service`, a container, a project, or a replica such as `web.2`. */
export const matchReplicas = <Item extends ReplicaIdentity>(
  items: readonly Item[],
  target: string,
  project: string | undefined,
): Item[] => {
  const matchers: ((item: Item) => boolean)[] = [
    (item) => item.service === target && item.project === project,
    // A bare `proxy` is the user's own.
    (item) => item.service === target && item.project !== INGRESS_PROJECT,
    (item) => toServiceKey(item.project, item.service) === target,
    (item) => item.container === target,
    (item) => item.project === target,
  ]
  for (const matches of matchers) {
    const matched = items.filter(matches)
    const projects = [...new Set(matched.map((item) => item.project))]
    if (projects.length > 1) {
      throw new CommandError('usage', `several projects have a service ${target}`, {
        hint: `name one of them: ${projects.map((name) => `${name}/${target}`).join(', ')}`,
      })
    }
    if (matched.length > 0) return matched
  }
  const [, service, number] = /^(.+)\.(\d+)$/.exec(target) ?? []
  return service
    ? matchReplicas(items, service, project).filter((item) => item.number === Number(number))
    : []
}

/** The name of the project in this folder, if it has a readable one. */
export const currentProjectName = async (
  options: ProjectOptions,
  context: OperationContext,
): Promise<string | undefined> => {
  return options.projectName ?? (await findProjectQuietly(options, context))?.name
}

/** The file of a command that acts on a whole project, unless that is given by its name alone. */
export const findCurrentFile = async (options: ProjectOptions, context: OperationContext) =>
  options.projectName && !options.file ? undefined : findProjectQuietly(options, context)

/** The project in this folder, for a command that also works without it. Shows no warning. */
export const findProjectQuietly = async (
  options: ProjectOptions,
  context: OperationContext,
): Promise<LoadedProject | undefined> => {
  if (context.inNode) return undefined
  const silent = { ...context, err: mute(context.err) }
  return findProject(options, silent, { skipsEnvFiles: true }).catch(() => undefined)
}

/** Like `matchReplicas`, but throws CommandError `not-found` if nothing matches. */
export const requireMatch = <Item extends ReplicaIdentity>(
  items: readonly Item[],
  target: string,
  currentProject: string | undefined,
): Item[] => {
  const matched = matchReplicas(items, target, currentProject)
  if (matched.length > 0) return matched
  const known = [...new Set(items.map(({ project, service }) => toServiceKey(project, service)))]
  throw new CommandError('not-found', `no service ${target} is running`, {
    hint:
      known.length > 0
        ? `known services: ${known.join(', ')}`
        : [{ text: 'start some with', command: 'serfnode up' }],
  })
}

/**
 * For a name without a container: if that service is waiting, throws CommandError `not-found` with the
 * reason.
 */
export const assertNotWaiting = async (
  target: string,
  currentProject: string | undefined,
  context: OperationContext,
): Promise<void> => {
  const { replicas = [] } = (await (await findHost(context))?.hosts()) ?? {}
  const waiting = matchReplicas(replicas, target, currentProject).find(
    (replica) => replicaReason(replica) !== '',
  )
  if (!waiting) return
  throw new CommandError(
    'not-found',
    `${replicaName(waiting)} has no container on a host that is up: ${replicaReason(waiting, commandPrefix(context))}`,
    { hint: [{ text: 'to see more', command: `serfnode explain ${replicaName(waiting)}` }] },
  )
}

/** Returns a function that finds the cluster's services by name, like `requireMatch`. */
export const createServiceResolver = async (
  host: HostClient,
  options: ProjectOptions,
  context: OperationContext,
) => {
  const [services, currentProject] = await Promise.all([
    host.services(),
    currentProjectName(options, context),
  ])
  const known = services
    .filter(({ project }) => project === (options.projectName ?? project))
    .map((service) => ({ ...service, service: service.name }))
  return (target: string) => requireMatch(known, target, currentProject)
}

/** The containers on all reachable hosts that `target` names, like `requireMatch`. A service's name means its primary. */
export const selectReplicas = async (
  target: string,
  options: ProjectOptions & { index?: number | undefined },
  context: OperationContext,
): Promise<ReplicaContainer[]> => {
  const [{ engines, placement }, currentProject] = await Promise.all([
    connectEnginesFromAnyMember(context),
    currentProjectName(options, context),
  ])
  const replicas = await readEachEngine(engines, ({ docker }) => listReplicas(docker), context)
  const candidates = replicas.filter(({ project }) => project === (options.projectName ?? project))
  if (matchReplicas(candidates, target, currentProject).length === 0)
    await assertNotWaiting(target, currentProject, context)
  const matched = requireMatch(candidates, target, currentProject)
  const { project = '', service = '' } = matched[0] ?? {}
  const namesService = [service, toServiceKey(project, service)].includes(target)
  const index =
    options.index ?? (namesService ? findPrimaryNumber(placement, project, service) : undefined)
  return matched.filter(({ number }) => number === (index ?? number))
}

export const notRunningError = (name: string): CommandError =>
  new CommandError('conflict', `no container of ${name} is running`, {
    hint: [{ text: 'see why with', command: 'serfnode ps' }],
  })
