// What stop, start and their relatives act on: a replica on one host, with or without a container.

import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import { describeUnreachable } from '../../connect/engine/host-engines.ts'
import type { Hint } from '../../lib/command-error.ts'
import type { Advice } from '../../lib/steps.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { HostView, PlacementView, ReplicaView } from '../../views/placement-view.ts'
import { replicaReason } from '../../views/text/replica-labels.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'

export type ReplicaTarget = {
  project: string
  service: string
  number: number
  /** The name of its container, or the name that it would have. */
  container: string
  /** Two during an update. */
  containers: readonly ProjectContainer[]
  /** Absent for a container that is on its way out, a one-off, or if no node runs here. */
  view?: ReplicaView | undefined
  host?: HostView | undefined
  /** Absent if it has no host, or its host is unreachable. */
  engine?: HostEngine | undefined
}

type ReplicaName = Pick<ReplicaTarget, 'project' | 'service' | 'number'>

const isSameReplica = (a: ReplicaName, b: ReplicaName): boolean =>
  a.project === b.project && a.service === b.service && a.number === b.number

/** One target for each replica of the cluster, and one for each container that belongs to none. */
export const toReplicaTargets = (
  { hosts, replicas }: Pick<PlacementView, 'hosts' | 'replicas'>,
  engines: readonly HostEngine[],
  containers: readonly ProjectContainer[],
): ReplicaTarget[] => {
  const placed = replicas.map((view): ReplicaTarget => {
    const { project, service, number, status } = view
    const own = containers.filter((each) => isSameReplica(each, view) && each.hostId === view.host)
    return {
      project,
      service,
      number,
      container: own[0]?.container ?? status?.container ?? `${project}-${service}-${number}`,
      containers: own,
      view,
      host: hosts.find(({ id }) => id === view.host),
      engine:
        view.host === undefined ? undefined : engines.find(({ hostId }) => hostId === view.host),
    }
  })
  const known = new Set(placed.flatMap((target) => target.containers))
  const others = containers
    .filter((each) => !known.has(each))
    .map((each): ReplicaTarget => {
      const { project, service, number, container } = each
      const engine = engines.find(({ hostId }) => hostId === each.hostId)
      return { project, service, number, container, containers: [each], engine }
    })
  return [...placed, ...others]
}

/** The target's entry in a later view of the cluster. */
export const findView = (
  { replicas }: Pick<PlacementView, 'replicas'>,
  target: ReplicaTarget,
): ReplicaView | undefined =>
  replicas.find((view) => isSameReplica(view, target) && view.only === target.view?.only)

/** `shop/web.2`. */
export const targetName = ({ project, service, number }: ReplicaName): string =>
  `${project}/${service}.${number}`

/** `proxy on h1, h2; web on h1`. Container names repeat across hosts, so they would not help. */
export const describeTargets = (
  targets: readonly Pick<ReplicaTarget, 'service' | 'host'>[],
): string =>
  [...new Set(targets.map(({ service }) => service))]
    .map((service) => {
      const own = targets.filter((target) => target.service === service)
      const hosts = [...new Set(own.flatMap(({ host }) => host?.name ?? []))].sort()
      return hosts.length > 0 ? `${service} on ${hosts.join(', ')}` : service
    })
    .join('; ')

export const hasProcess = ({ summary: { State } }: ProjectContainer): boolean =>
  State === 'running' || State === 'paused' || State === 'restarting'

export const isRunning = ({ containers }: ReplicaTarget): boolean => containers.some(hasProcess)

/** It has ended or was stopped, and nothing starts it again. */
export const isAtRest = (target: ReplicaTarget): boolean =>
  !isRunning(target) && (!target.view || isFinalState(target.view.status?.state))

export const isJob = ({ view }: ReplicaTarget): boolean => view?.run !== undefined

export const isMember = ({ view }: ReplicaTarget): boolean => view?.members_needed !== undefined

/** Whether its host can be asked to start, stop or remove it. */
export const takesRequests = ({ host, engine }: ReplicaTarget): boolean =>
  engine !== undefined && host !== undefined

/** What kept a command from acting on a replica. */
export type ReplicaProblem = {
  target: ReplicaTarget
  message: string
  /** The host's advice on `message`. */
  steps?: Advice['steps']
  hint?: Hint
  /** The command did its part, and the replica's status tells what went wrong afterwards. */
  isInStatus?: boolean
}

/** For a target without an engine. */
export const outOfReach = (target: ReplicaTarget): ReplicaProblem => {
  const { view, host } = target
  const away = host && `its host ${host.name} ${describeUnreachable(host)}`
  const reason = view?.stuck ?? away ?? (view && replicaReason(view))
  return {
    target,
    message: `${targetName(target)} has no container on a host that is up: ${reason || 'it is being placed'}`,
    steps: view?.steps,
    hint: [{ text: 'to see more', command: `serfnode explain ${targetName(target)}` }],
  }
}
