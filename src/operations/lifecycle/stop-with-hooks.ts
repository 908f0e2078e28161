import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import {
  type ManualStop,
  requirePreStop,
  stopOrRestart,
} from '../../runtime/replicas/manual-stop.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import { hasPreStop } from './hooks.ts'
import type { ReplicaControl } from './replica-control.ts'
import { isMember, type ReplicaProblem, type ReplicaTarget } from './replica-target.ts'

/** A member or a replica with `pre_stop` gets a request of its own, so that a failure names the right one. */
export const stopByHost = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { action, timeoutS }: ManualStop,
  allowsOutage: (target: ReplicaTarget) => boolean,
): Promise<ReplicaProblem[]> => {
  const request = { action, ...(timeoutS !== undefined && { timeout_s: timeoutS }) }
  const isAlone = (target: ReplicaTarget): boolean => hasPreStop(target) || isMember(target)
  const batches = [
    targets.filter((target) => !isAlone(target)),
    ...targets.filter(isAlone).map((target) => [target]),
  ]
  const send = (batch: readonly ReplicaTarget[]) => {
    const isForced = batch.some((target) => isMember(target) && allowsOutage(target))
    return control.request(batch, { ...request, ...(isForced && { allow_outage: true }) })
  }
  return (await Promise.all(batches.map(send))).flat()
}

/** Takes the host's part: for a host that cannot be asked, or a container of no replica. */
export const stopByEngine = async (
  { docker, containerId }: ProjectContainer,
  stop: ManualStop,
  signal: AbortSignal,
): Promise<void> => {
  const inspect = await inspectIfExists(docker, containerId)
  if (!inspect) return
  const container = toObservedContainer(inspect)
  await requirePreStop(docker, container, signal)
  await stopOrRestart(docker, container, stop)
}
