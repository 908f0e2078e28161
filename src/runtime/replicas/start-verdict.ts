// What the status of a replica says about a start that a user waits for. Pure.
import { RUNS_POST_START, RUNS_PRE_START } from '../../spec/service/hooks.ts'
import { hasCode, lastReason } from '../../spec/task/reason-code.ts'
import { isFinalState, type TaskStatus } from '../../spec/task/status.ts'
import { withHookOutput } from '../hooks/hook-output.ts'

/** True: the replica has arrived. False: not yet. A text says why it never will. */
export type Verdict = boolean | string

/** As in Compose, a container that exits right away has started all the same. */
export const judgeStart = (
  status: TaskStatus | undefined,
  before: TaskStatus | undefined,
): Verdict => {
  const hooks = judgeHooks(status)
  if (hooks !== undefined) return hooks
  if (!status || !hasChanged(status, before)) return false
  if (status.state === 'stopped' && before?.state === 'waiting') return 'was stopped meanwhile'
  if (status.state === 'backoff')
    return hasCode(lastReason(status), 'exit') || `could not start: ${status.last_reason ?? ''}`
  return status.state === 'running' || status.state === 'paused' || isFinalState(status.state)
}

const hasChanged = ({ state, since }: TaskStatus, before: TaskStatus | undefined): boolean =>
  state !== before?.state || since !== before.since

/** Undefined once the run that began at `startedAt`, on the clock of its host, has passed its hooks. */
export const judgeRestart = (
  status: TaskStatus | undefined,
  startedAt: number,
): Verdict | undefined =>
  status !== undefined && Date.parse(status.since) >= startedAt && judgeHooks(status)

/** Undefined unless a hook that belongs to a start is running or has failed. */
const judgeHooks = (status: TaskStatus | undefined): Verdict | undefined => {
  const { waiting_for = [], last_reason = '', last_lines = [] } = status ?? {}
  if (![RUNS_PRE_START, RUNS_POST_START].some((each) => waiting_for.includes(each)))
    return undefined
  return (
    hasCode(lastReason(status), 'hook') &&
    withHookOutput(`has not started: ${last_reason}`, last_lines)
  )
}
