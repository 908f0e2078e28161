import type { ProjectProgress } from '../../connect/api/routes.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { createLineDisplay } from '../progress/line-display.ts'
import { advanceRows, type RowDisplay, type ServiceRow } from '../progress/service-rows.ts'
import { createTerminalDisplay } from '../progress/terminal-display.ts'

const TICK_MS = 100

type FollowContext = Pick<OperationContext, 'signal' | 'err'>

/** Shows the states of a project, and returns the final state of its services. */
export type Follow = (states: AsyncIterable<ProjectProgress>) => Promise<readonly ServiceView[]>

/** The first state shows that the host has stored the change. From then on, Ctrl-C prints `afterInterrupt`. */
export const followProject = async (
  states: AsyncIterable<ProjectProgress>,
  progress: Progress,
  context: FollowContext,
  afterInterrupt: string | undefined,
): Promise<readonly ServiceView[]> => {
  let isStored = false
  const watched = async function* () {
    for await (const state of states) {
      isStored = true
      yield state
    }
  }
  try {
    return await withRollout([], progress, context, (follow) => follow(watched()))
  } catch (error) {
    if (isStored) reportInterrupt(afterInterrupt, context)
    throw error
  }
}

/** After Ctrl-C, says what goes on without the command. */
export const reportInterrupt = (text: string | undefined, { signal, err }: FollowContext): void => {
  if (signal.aborted && text) err.line(`stopped waiting; ${text}`)
}

/**
 * One display for all the requests that `work` follows. On a terminal, the services in `listed` have
 * a row even if nothing happens to them.
 */
export const withRollout = async <Result>(
  listed: readonly string[],
  progress: Progress,
  { signal, err }: FollowContext,
  work: (follow: Follow) => Promise<Result>,
): Promise<Result> => {
  const display = chooseDisplay(listed, progress, err)
  let rows: readonly ServiceRow[] = []
  const timer = setInterval(() => display?.tick(rows, performance.now()), TICK_MS)
  const follow: Follow = async (states) => {
    let last: readonly ServiceView[] = []
    for await (const state of states) {
      last = state.services
      rows = advanceRows(rows, state, performance.now())
      progress.done()
      display?.update?.(rows, performance.now())
    }
    signal.throwIfAborted()
    return last
  }
  try {
    return await work(follow)
  } finally {
    clearInterval(timer)
    progress.done()
    display?.close(rows, performance.now())
  }
}

const chooseDisplay = (
  listed: readonly string[],
  progress: Progress,
  err: FollowContext['err'],
): RowDisplay | undefined => {
  if (err.hidesProgress) return undefined
  if (progress.rewrites) return createTerminalDisplay(err, listed)
  return createLineDisplay(progress.update, { isDetailed: err.record !== undefined })
}
