import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { OperationContext } from '../context.ts'

type UndoStep = { description: string; revert: () => Promise<unknown> }

/** Records the changes made on a host, each with a function that reverts it. */
export type UndoLog = {
  add(description: string, revert: UndoStep['revert']): void
  /** Reverts the steps in reverse order. A step that fails is reported, and the rest still run. */
  run(hostName: string): Promise<void>
}

export const createUndoLog = ({ err }: Pick<OperationContext, 'err'>): UndoLog => {
  const steps: UndoStep[] = []
  return {
    add: (description, revert) => void steps.push({ description, revert }),
    async run(hostName) {
      if (steps.length > 0) err.line(`undoing the changes on ${hostName}`)
      for (const { description, revert } of steps.reverse()) {
        try {
          await revert()
        } catch (error) {
          err.line(
            printable(`could not undo the change to ${description}: ${describeError(error)}`),
          )
        }
      }
    },
  }
}
