// What the hooks of replicas mean for the order of a command, and for how long it waits.

import { readHookLabel } from '../../runtime/hooks/hook-label.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import type { ReplicaTarget } from './replica-target.ts'

const hooksOf = ({ summary }: ProjectContainer) => readHookLabel(summary.Labels)

export const hasPreStop = ({ containers }: ReplicaTarget): boolean =>
  containers.some((container) => hooksOf(container).pre_stop.length > 0)

export const hasPostStart = (container: ProjectContainer): boolean =>
  hooksOf(container).post_start.length > 0

/**
 * Holds back all but one replica of each service with `pre_start`. Hosts that are asked at the same
 * moment would each see the other replicas as stopped, and each run the shared hooks.
 */
export const splitAtPreStart = (targets: readonly ReplicaTarget[]): ReplicaTarget[][] => {
  const follows = (target: ReplicaTarget): boolean =>
    targets.slice(0, targets.indexOf(target)).some((earlier) => awaitsHooksOf(target, earlier))
  const groups = [targets.filter((target) => !follows(target)), targets.filter(follows)]
  return groups.filter((group) => group.length > 0)
}

/** Whether `other` may run `pre_start` hooks on behalf of `target`. */
export const awaitsHooksOf = (target: ReplicaTarget, other: ReplicaTarget): boolean =>
  target.project === other.project &&
  target.service === other.service &&
  other.containers.some((container) => hooksOf(container).has_pre_start)
