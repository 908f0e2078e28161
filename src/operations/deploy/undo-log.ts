import { describeError } from '../../lib/errors.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'

type UndoStep = { description: string; revert: () => Promise<unknown> }

/** Records the changes to a host's images, each with a function that reverts it. */
export type UndoLog = { add(description: string, revert: UndoStep['revert']): void }

/**
 * If `action` fails, reverts its steps in reverse order. A step that fails is reported, and the rest
 * still run. After a kill the images stay, and the repeated command need not send them.
 */
export const withUndoLog = async <T>(
  hostName: string,
  { err, progress }: Pick<OperationContext, 'err'> & { progress: Progress },
  action: (undo: UndoLog) => Promise<T>,
): Promise<T> => {
  const steps: UndoStep[] = []
  try {
    return await action({ add: (description, revert) => void steps.push({ description, revert }) })
  } catch (failure) {
    progress.done()
    if (steps.length > 0) err.line(`undoing the changes on ${hostName}`)
    for (const { description, revert } of steps.reverse()) {
      await revert().catch((error: unknown) =>
        err.line(`could not undo the change to ${description}: ${describeError(error)}`),
      )
    }
    throw failure
  }
}
