// Up to 1.0.0, for running hosts. They take no requests for replicas, and know only what is done to their
// containers. So a command acts on the container where that is enough, and refuses the rest.
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import {
  isRunning,
  type ReplicaProblem,
  type ReplicaTarget,
  targetName,
} from '../lifecycle/replica-target.ts'

const isOnOldHost = ({ host, engine }: ReplicaTarget): boolean =>
  engine !== undefined && host !== undefined && isOlderThan(host, '1.1.0')

/** `what` follows "is too old to". */
const refuseIf = (
  isBeyondHost: unknown,
  target: ReplicaTarget,
  what: string,
): ReplicaProblem | [] => {
  if (!isBeyondHost || !isOnOldHost(target)) return []
  return {
    target,
    message: `${targetName(target)}: the Serfnode on ${target.host?.name} is too old to ${what}`,
    hint: [{ text: 'update it with', command: `serfnode upgrade ${target.host?.name}` }],
  }
}

export const checkStartOnOldHost = (target: ReplicaTarget) =>
  refuseIf(target.view?.status?.no_container, target, 'create its container')

export const checkStopOnOldHost = (target: ReplicaTarget) => {
  const isPending = ['waiting', 'backoff'].includes(target.view?.status?.state ?? '')
  return refuseIf(isPending && !isRunning(target), target, 'stop it between two runs')
}

/** For a signal that asks the container to end. */
export const checkSignalOnOldHost = (target: ReplicaTarget, signal: string) =>
  refuseIf(isRunning(target), target, `keep it stopped after ${signal}`)

export const checkRemovalOnOldHost = (target: ReplicaTarget) =>
  refuseIf(true, target, 'leave it without a container')

/** The host would take SIGKILL for a crash, and restart the container. Undefined on any other host. */
export const killOnOldHost = (
  { docker, containerId }: ProjectContainer,
  target: ReplicaTarget,
): Promise<void> | undefined =>
  isOnOldHost(target)
    ? ignoreNotFound(docker.stopContainer(containerId, { timeoutS: 0 }))
    : undefined
