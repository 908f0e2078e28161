import type { Docker } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'
import { PORT_PUBLISHER } from '../../runtime/replicas/published-ports.ts'
import { parseReplicaId } from '../../runtime/replicas/rollout.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { primaryContainerName } from '../engine/nodes.ts'
import { connectOtherEngines } from '../hosts/engines.ts'
import type { HostClient } from '../hosts/host-client.ts'
import { findHost } from '../hosts/host-node.ts'
import { replicaName, replicaReason } from '../output/replica-table.ts'
import { findProject, type ProjectOptions } from './project-options.ts'

/** A container of a service. */
export type ReplicaContainer = {
  /** Of its host. */
  docker: Docker
  containerId: string
  container: string
  project: string
  service: string
  number: number
  isUp: boolean
}

/** All containers of services on this engine, in the order of their names. */
export const listReplicas = async (docker: Docker): Promise<ReplicaContainer[]> => {
  const all = await docker.listContainers({ all: true, labels: [LABEL.replica] })
  return all
    .map((one) => ({
      docker,
      containerId: one.Id,
      container: primaryContainerName(one),
      ...parseReplicaId(one.Labels[LABEL.replica] ?? ''),
      isUp: one.State === 'running',
    }))
    .filter(({ service }) => service !== PORT_PUBLISHER)
    .sort((a, b) => (a.container < b.container ? -1 : 1))
}

/** The same on all hosts that are up, those of this one first. */
const allReplicas = async (context: CommandContext): Promise<ReplicaContainer[]> => {
  const engines = [await context.docker(), ...(await connectOtherEngines(await findHost(context)))]
  return (await Promise.all(engines.map(listReplicas))).flat()
}

type Named = { project: string; service: string; number?: number; container?: string }

/** Those called `wanted`: a service, `project/service`, a project, a container, or a replica such as `web.2`. */
export const matchReplicas = <One extends Named>(
  all: readonly One[],
  wanted: string,
  project: string | undefined,
): One[] => {
  const ways: ((one: One) => boolean)[] = [
    (one) => one.service === wanted && one.project === project,
    (one) => one.service === wanted,
    (one) => `${one.project}/${one.service}` === wanted,
    (one) => one.container === wanted,
    (one) => one.project === wanted,
  ]
  for (const way of ways) {
    const found = all.filter(way)
    const projects = [...new Set(found.map((one) => one.project))]
    if (projects.length > 1) {
      throw new CliError('usage', `several projects have a service ${wanted}`, {
        hint: `give one of them: ${projects.map((one) => `${one}/${wanted}`).join(', ')}`,
      })
    }
    if (found.length > 0) return found
  }
  const [, service, number] = /^(.+)\.(\d+)$/.exec(wanted) ?? []
  return service
    ? matchReplicas(all, service, project).filter((one) => one.number === Number(number))
    : []
}

/** The name of the project in this folder, if there is one that can be read. */
export const currentProjectName = async (
  options: ProjectOptions,
  context: CommandContext,
): Promise<string | undefined> => {
  if (options.projectName !== undefined) return options.projectName
  if (context.inNode) return undefined
  const silent = { ...context, err: { ...context.err, line: () => {} } }
  const found = await findProject(options, silent).catch(() => undefined)
  return found?.name
}

/** The same as `replicasCalled`; throws CliError `not-found` if there is none. */
export const requireMatch = <One extends Named>(
  all: readonly One[],
  wanted: string,
  here: string | undefined,
): One[] => {
  const found = matchReplicas(all, wanted, here)
  if (found.length > 0) return found
  const known = [...new Set(all.map(({ project, service }) => `${project}/${service}`))]
  throw new CliError('not-found', `no service ${wanted} runs`, {
    hint: known.length > 0 ? `there are: ${known.join(', ')}` : 'start some with: serfnode up',
  })
}

/** For a name without a container: throws CliError `not-found` with the reason, if a service of that name waits. */
export const assertNotWaiting = async (
  wanted: string,
  here: string | undefined,
  context: CommandContext,
): Promise<void> => {
  const { replicas = [] } = (await (await findHost(context))?.hosts()) ?? {}
  const waiting = matchReplicas(replicas, wanted, here).find((one) => replicaReason(one) !== '')
  if (!waiting) return
  throw new CliError(
    'not-found',
    `${replicaName(waiting)} has no container on a host that is up: ${replicaReason(waiting)}`,
    { hint: `to see more: serfnode explain ${replicaName(waiting)}` },
  )
}

/** Finds services of the cluster by name, as `needCalled` does. */
export const createServiceResolver = async (
  host: HostClient,
  options: ProjectOptions,
  context: CommandContext,
) => {
  const [all, here] = await Promise.all([host.services(), currentProjectName(options, context)])
  const known = all
    .filter(({ project }) => project === (options.projectName ?? project))
    .map((one) => ({ ...one, service: one.name }))
  return (wanted: string) => requireMatch(known, wanted, here)
}

/** The containers of these services on all hosts; without names, all of the project in this folder. */
export const selectReplicas = async (
  names: readonly string[],
  options: ProjectOptions,
  context: CommandContext,
): Promise<ReplicaContainer[]> => {
  const [all, here] = await Promise.all([
    allReplicas(context),
    currentProjectName(options, context),
  ])
  const own = all.filter(({ project }) => project === here)
  const among = options.projectName ? own : all
  for (const name of names) {
    if (matchReplicas(among, name, here).length === 0) await assertNotWaiting(name, here, context)
  }
  if (names.length > 0) return names.flatMap((name) => requireMatch(among, name, here))
  if (own.length > 0) return own
  throw new CliError('not-found', `no service of ${here ?? 'this folder'} runs`, {
    hint: 'start some with: serfnode up',
  })
}

/** The containers of those names that are services, by name; others are left out. */
export const findReplicasByName = async (
  names: readonly string[],
  context: CommandContext,
): Promise<Map<string, ReplicaContainer[]>> => {
  const all = names.length > 0 ? await allReplicas(context) : []
  const here = all.length > 0 ? await currentProjectName({}, context) : undefined
  const found = names.map((name) => [name, matchReplicas(all, name, here)] as const)
  return new Map(found.filter(([, replicas]) => replicas.length > 0))
}
