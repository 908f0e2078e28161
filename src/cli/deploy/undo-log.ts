import { describeError } from '../../lib/errors.ts'
import type { CommandContext } from '../command.ts'
import { printable } from '../output/printable.ts'

type Step = { what: string; back: () => Promise<unknown> }

/** What was done on a host, and how each of it is taken back. */
export type UndoLog = {
  add(what: string, back: Step['back']): void
  /** Undoes the last step first. A step that cannot be undone is reported, and the others go on. */
  run(at: string): Promise<void>
}

export const createUndoLog = ({ err }: Pick<CommandContext, 'err'>): UndoLog => {
  const steps: Step[] = []
  return {
    add: (what, back) => void steps.push({ what, back }),
    async run(at) {
      if (steps.length > 0) err.line(`undoing the changes on ${at}`)
      for (const { what, back } of steps.reverse()) {
        try {
          await back()
        } catch (error) {
          err.line(printable(`could not undo, ${what}: ${describeError(error)}`))
        }
      }
    },
  }
}
