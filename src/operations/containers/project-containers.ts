// The containers of a Compose project, on all hosts: its replicas and its one-off containers.

import {
  type ClusterEngines,
  type HostEngine,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { LABEL } from '../../runtime/labels.ts'
import { PORT_PUBLISHER } from '../../runtime/replicas/rollout.ts'
import type { OperationContext } from '../context.ts'
import { findPrimaryNumber } from './primary.ts'
import type { ReplicaContainer } from './replicas.ts'

/** `number` is 0 for a one-off container. */
export type ProjectContainer = ReplicaContainer &
  HostEngine & { isOneOff: boolean; summary: ContainerSummary }

export type ContainerSelection = {
  /** Default: all projects. */
  project?: string | undefined
  /** Empty means all. */
  services?: readonly string[] | undefined
  /** The number of a replica. */
  index?: number | undefined
  withOneOffs?: boolean | undefined
}

export const PROJECT_LABEL = 'com.docker.compose.project'

/** Undefined for a container that is not Serfnode's, such as one that Compose itself created. */
const toProjectContainer = (
  summary: ContainerSummary,
  engine: HostEngine,
): ProjectContainer | undefined => {
  const { [LABEL.replica]: replicaId, [LABEL.oneOff]: oneOffId } = summary.Labels
  const id = replicaId ?? (oneOffId && `${oneOffId}/0`)
  if (!id) return undefined
  return {
    ...engine,
    ...parseReplicaId(id),
    containerId: summary.Id,
    container: primaryContainerName(summary),
    isUp: summary.State === 'running',
    isOneOff: replicaId === undefined,
    summary,
  }
}

/** Whether a container, or a replica without one, is selected. */
export const isSelected = (
  item: { project: string; service: string; number: number; isOneOff?: boolean },
  { project, services = [], index, withOneOffs = false }: ContainerSelection,
): boolean =>
  item.service !== PORT_PUBLISHER &&
  item.project === (project ?? item.project) &&
  (services.length === 0 || services.includes(item.service)) &&
  item.number === (index ?? item.number) &&
  (withOneOffs || !item.isOneOff)

/**
 * By service, replicas before one-offs, by number. While a replica is replaced, its current
 * container has the shorter name, and so comes first.
 */
export const compareContainers = (a: ProjectContainer, b: ProjectContainer): number =>
  a.service.localeCompare(b.service) ||
  Number(a.isOneOff) - Number(b.isOneOff) ||
  a.number - b.number ||
  Number(b.isUp) - Number(a.isUp) ||
  a.container.localeCompare(b.container)

/** The selected containers of one engine, running or not. */
export const listEngineContainers = async (
  engine: HostEngine,
  selection: ContainerSelection,
): Promise<ProjectContainer[]> => {
  const { project } = selection
  const labels = [project === undefined ? PROJECT_LABEL : `${PROJECT_LABEL}=${project}`]
  return (await engine.docker.listContainers({ all: true, labels }))
    .flatMap((summary) => toProjectContainer(summary, engine) ?? [])
    .filter((container) => isSelected(container, selection))
}

/** The selected containers of all reachable hosts, running or not. */
export const listProjectContainers = async (
  { engines }: ClusterEngines,
  selection: ContainerSelection,
  context: Pick<OperationContext, 'err' | 'signal'>,
): Promise<ProjectContainer[]> => {
  const list = (engine: HostEngine) => listEngineContainers(engine, selection)
  return (await readEachEngine(engines, list, context)).sort(compareContainers)
}

export const noContainerError = (
  service: string,
  { index, isRunning = false }: { index?: number | undefined; isRunning?: boolean },
): CommandError => {
  const container = `${isRunning ? 'running ' : ''}container${index ? ` with index ${index}` : ''}`
  return new CommandError('not-found', `service ${service} has no ${container}`, {
    hint: [{ text: 'see its state with', command: 'serfnode compose ps -a' }],
  })
}

/** The primary of a service, or else its first running container. Throws CommandError `not-found`. */
export const requireRunningContainer = async (
  cluster: ClusterEngines,
  { service, ...selection }: Omit<ContainerSelection, 'services'> & { service: string },
  context: Pick<OperationContext, 'err' | 'signal'>,
): Promise<ProjectContainer> => {
  const index = selection.index ?? findPrimaryNumber(cluster.placement, selection.project, service)
  const all = await listProjectContainers(
    cluster,
    { ...selection, index, services: [service] },
    context,
  )
  const running = all.find(({ isUp }) => isUp)
  if (!running) throw noContainerError(service, { index, isRunning: true })
  return running
}
