import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { Hint } from '../../lib/command-error.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'
import { describeChildProblem, explainChildren } from './explain-failure.ts'
import { hasGivenUp, QUICK_CHECK_MS, watchChildren } from './watch-children.ts'

type CheckChildrenOptions = {
  timeoutMs: number
  /** Whether the start fails unless all children come up. */
  requireAll: boolean
  progress: Progress
  /**
   * The hint to show if they do not come up. `isPermanent` means that a child will not be
   * restarted.
   */
  hint(isPermanent: boolean): Hint | undefined
}

/**
 * Checks the children of a node that has just come up, and reports on stderr those that are down.
 * If they are required, waits for all of them and throws CommandError on timeout.
 */
export const checkChildren = async (
  docker: Docker,
  { id, name }: { id: string; name: string },
  { timeoutMs, requireAll, progress, hint }: CheckChildrenOptions,
  context: Pick<OperationContext, 'err' | 'signal' | 'engine'>,
): Promise<void> => {
  const { err, signal } = context
  const { isUp, down } = await watchChildren(docker, id, {
    timeoutMs: requireAll ? timeoutMs : QUICK_CHECK_MS,
    stopOnFailure: !requireAll,
    progress,
    signal,
  })
  progress.done()
  signal.throwIfAborted()
  if (isUp) return
  await explainChildren(docker, down, { err })
  const [problem = 'it came up but is no longer running'] = down.map(describeChildProblem)
  if (requireAll) {
    throw new CommandError('failed', `start node ${name}: ${problem}`, {
      hint: hint(down.some(hasGivenUp)),
    })
  }
  if (down.length > 0) err.line(`to watch the children: ${commandPrefix(context)} logs -f ${name}`)
}
