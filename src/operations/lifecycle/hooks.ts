// The part of lifecycle hooks that falls to a command. It runs `pre_stop` itself, because it also
// stops the container itself. The host runs the other hooks, and the command waits for them.

import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { runPreStop } from '../../runtime/hooks/exec-hooks.ts'
import { HookError } from '../../runtime/hooks/hook-error.ts'
import { readHookLabel } from '../../runtime/hooks/hook-label.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { RUNS_POST_START, RUNS_PRE_START } from '../../spec/service/hooks.ts'
import { hasCode, lastReason } from '../../spec/task/reason-code.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import type { Verdict } from './await-replicas.ts'
import type { ReplicaTarget } from './replica-target.ts'

const hooksOf = ({ summary }: ProjectContainer) => readHookLabel(summary.Labels)

export const hasPostStart = (container: ProjectContainer): boolean =>
  hooksOf(container).post_start.length > 0

/** As in Compose, a hook that fails keeps the container from being stopped. */
export const beforeStop = async (
  container: ProjectContainer,
  signal: AbortSignal,
): Promise<void> => {
  const { docker, containerId } = container
  const inspect =
    hooksOf(container).pre_stop.length > 0 && (await inspectIfExists(docker, containerId))
  if (!inspect) return
  await runPreStop(docker, toObservedContainer(inspect), { signal }).catch(
    async (error: unknown) => {
      if (!(error instanceof HookError)) throw error
      // A hook that makes its container exit is killed with it.
      if (!(await inspectIfExists(docker, containerId))?.State.Running) return
      const message = `${error.message}, so it keeps running; serfnode compose kill runs no hook`
      throw new CommandError('failed', withOutput(message, error.lines))
    },
  )
}

/** Undefined unless a hook that belongs to a start is running or has failed. */
export const judgeHooks = (status: TaskStatus | undefined): Verdict | undefined => {
  const { waiting_for = [], last_reason = '', last_lines = [] } = status ?? {}
  if (![RUNS_PRE_START, RUNS_POST_START].some((each) => waiting_for.includes(each)))
    return undefined
  return (
    hasCode(lastReason(status), 'hook') && withOutput(`has not started: ${last_reason}`, last_lines)
  )
}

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

const withOutput = (message: string, lines: readonly string[]): string =>
  [message, ...lines.map((line) => `  ${printable(line)}`)].join('\n')
