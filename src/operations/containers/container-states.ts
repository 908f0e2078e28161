// What `compose ps` and `ls` list: the containers, and the replicas that have none which can be
// seen, each with its state in Docker's words.

import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { isFinalState, type TaskStatus } from '../../spec/task/status.ts'
import { taskState } from '../../spec/task/task-state.ts'
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import { replicaReason } from '../../views/text/replica-labels.ts'
import { type ContainerSelection, isSelected, type ProjectContainer } from './project-containers.ts'

/** Docker's states, and `unknown` for a replica on a host that cannot be asked. */
export const CONTAINER_STATES = [
  'created',
  'running',
  'paused',
  'restarting',
  'removing',
  'exited',
  'dead',
  'unknown',
] as const

type StateFacts = {
  state: (typeof CONTAINER_STATES)[number]
  /** For people: `Up 2 minutes`. */
  status: string
  exitCode: number
}

export type ListedContainer = StateFacts & {
  project: string
  service: string
  name: string
  image: string
  host: string
  health: string
  /** Absent for a replica without one. */
  container?: ProjectContainer
}

/** Whether it is listed without `--all`. */
export const isActive = ({ state, container }: ListedContainer): boolean =>
  ['running', 'paused', 'restarting', 'unknown'].includes(state) && !container?.isOneOff

const UNITS: readonly [name: string, seconds: number, from: number][] = [
  ['years', 365 * 86_400, 2],
  ['months', 30 * 86_400, 2],
  ['weeks', 7 * 86_400, 2],
  ['days', 86_400, 2],
  ['hours', 3_600, 1.5],
  ['minutes', 60, 2],
]

/** As `docker ps` gives an age: `5 minutes ago`. */
export const formatAgo = (ms: number): string => {
  const seconds = Math.floor(ms / 1000)
  if (seconds < 1) return 'Less than a second ago'
  if (seconds < 60) return seconds === 1 ? '1 second ago' : `${seconds} seconds ago`
  if (seconds < 120) return 'About a minute ago'
  if (seconds >= 3_600 && seconds < 5_400) return 'About an hour ago'
  const [name, length] = UNITS.find(([, length, from]) => seconds >= length * from)!
  return `${Math.max(2, Math.floor(seconds / length))} ${name} ago`
}

/** A replaced container gives up its name, and gets the start of its id as a suffix. */
export const isDraining = ({ container, isUp, summary }: ProjectContainer): boolean => {
  const suffix = /_([0-9a-f]{6})$/.exec(container)?.[1]
  return isUp && suffix !== undefined && summary.Id.startsWith(suffix)
}

/** The engine calls a container that Serfnode is going to restart `exited`. */
const containerState = (container: ProjectContainer, task?: TaskStatus): StateFacts => {
  const { State: state, Status: status } = container.summary
  if (isDraining(container)) return { state: 'removing', status, exitCode: 0 }
  if (state === 'exited' && task?.state === 'backoff')
    return { state: 'restarting', status: status.replace(/^Exited/, 'Restarting'), exitCode: 0 }
  return { state, status, exitCode: Number(/^Exited \((-?\d+)\)/.exec(status)?.[1] ?? 0) }
}

const containerHealth = ({ isUp, summary }: ProjectContainer, task?: TaskStatus): string => {
  const listed = /\((?:health: )?(healthy|unhealthy|starting)\)/.exec(summary.Status)?.[1]
  // The node's own first check may pass before the engine's, and Podman's list has no health.
  const isUndecided = listed === undefined || listed === 'starting'
  return isUp ? ((isUndecided ? task?.health?.status : undefined) ?? listed ?? '') : ''
}

const missingContainerState = (
  replica: ReplicaView,
  isReachable: boolean,
  nowMs: number,
): StateFacts => {
  const { status: task, run } = replica
  const ended = isFinalState(task?.state) ? task : undefined
  // A job's outcome is known even while its host is not.
  const exitCode = ended?.exit_code ?? run?.exit_code
  if (exitCode !== undefined) {
    const ago = ended ? ` ${formatAgo(nowMs - Date.parse(ended.since))}` : ''
    return { state: 'exited', status: `Exited (${exitCode})${ago}`, exitCode }
  }
  const shouldExist = task?.state === 'running' || task?.state === 'paused'
  if (!isReachable || shouldExist || run?.state === 'unknown') {
    const status = `Unknown: ${replica.stuck ?? 'its host does not answer'}`
    return { state: 'unknown', status, exitCode: 0 }
  }
  if (task?.state === 'stopped') return { state: 'created', status: 'Created', exitCode: 0 }
  const word = task ? taskState(task) : replica.stuck === undefined && !run ? 'moving' : 'waiting'
  const status = [`${word.charAt(0).toUpperCase()}${word.slice(1)}`, replicaReason(replica)]
    .filter(Boolean)
    .join(': ')
  if (task?.state === 'failed') return { state: 'dead', status, exitCode: 1 }
  return { state: task?.state === 'done' ? 'exited' : 'created', status, exitCode: 0 }
}

const belongsTo = (container: ProjectContainer, replica: ReplicaView): boolean =>
  container.project === replica.project &&
  container.service === replica.service &&
  container.number === replica.number

/** Sorted by name. `containers` are those of `selection`. */
export const listContainerStates = (
  containers: readonly ProjectContainer[],
  { replicas, hosts }: Pick<PlacementView, 'replicas' | 'hosts'> = { replicas: [], hosts: [] },
  selection: ContainerSelection,
  nowMs: number,
): ListedContainer[] => {
  const existing = containers.map((container): ListedContainer => {
    const { project, service, host, summary } = container
    const { predecessor, status } = replicas.find((replica) => belongsTo(container, replica)) ?? {}
    // A successor that has no container yet goes by the name of its predecessor.
    const task = [predecessor?.status, status].find(
      (each) => each?.container === container.container,
    )
    const health = containerHealth(container, task)
    const facts = containerState(container, task)
    return {
      project,
      service,
      host,
      container,
      name: container.container,
      image: task?.image ?? summary.Image,
      health,
      ...facts,
      ...(health === 'healthy' && { status: facts.status.replace('health: starting', health) }),
    }
  })
  const missing = replicas
    .filter((replica) => isSelected(replica, selection) && !replica.status?.removed)
    .filter((replica) => !containers.some((container) => belongsTo(container, replica)))
    .map((replica): ListedContainer => {
      const { project, service, number, status } = replica
      const host = hosts.find(({ id }) => id === replica.host)
      return {
        project,
        service,
        host: host?.name ?? '',
        name: status?.container || `${project}-${service}-${number}`,
        image: status?.image ?? '',
        health: '',
        ...missingContainerState(replica, !host || isHostReachable(host), nowMs),
      }
    })
  return [...existing, ...missing].sort((a, b) => (a.name < b.name ? -1 : 1))
}
