import type { Docker } from '../../drivers/docker/client.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import type { Progress } from '../output/progress.ts'
import { describeChildProblem, explainChildren } from './explain-failure.ts'
import { hasGivenUp, QUICK_CHECK_MS, watchChildren } from './watch-children.ts'

type Wish = {
  timeoutMs: number
  /** Whether the node is worth nothing without all its children. */
  isNeeded: boolean
  progress: Progress
  /** What to do when they do not come up; `isOver`: one of them is not tried again. */
  hint(isOver: boolean): string
}

/**
 * Looks at the children of a node that has just come up, and says on stderr which do not. Where they are
 * needed it waits for all of them, and rejects with CliError when they are not up in time.
 */
export const checkChildren = async (
  docker: Docker,
  { id, name }: { id: string; name: string },
  { timeoutMs, isNeeded, progress, hint }: Wish,
  { err, signal }: Pick<CommandContext, 'err' | 'signal'>,
): Promise<void> => {
  const { isUp, down } = await watchChildren(docker, id, {
    timeoutMs: isNeeded ? timeoutMs : QUICK_CHECK_MS,
    endsAtFailure: !isNeeded,
    progress,
    signal,
  })
  progress.done()
  signal.throwIfAborted()
  if (isUp) return
  await explainChildren(docker, down, { err })
  const [first = 'it came up, but does not run any more'] = down.map(describeChildProblem)
  if (isNeeded) {
    throw new CliError('failed', `start node ${name}: ${first}`, {
      hint: hint(down.some(hasGivenUp)),
    })
  }
  if (down.length > 0) err.line(`to watch the children: serfnode logs -f ${name}`)
}
