import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { OperationContext } from '../context.ts'
import { confirm } from '../streams/confirm.ts'
import type { Question, UpVerdict } from './plan/verdict.ts'

export type ConfirmDeps = {
  progress: Progress
  context: Pick<OperationContext, 'stdin' | 'err' | 'signal' | 'engine'>
}

/** Prints each warning, asks each question and throws the first refusal. Returns the questions that got a yes. */
export const confirmVerdicts = async (
  verdicts: readonly UpVerdict[],
  { progress, context }: ConfirmDeps,
): Promise<Question[]> => {
  const agreed: Question[] = []
  for (const verdict of verdicts) {
    progress.done()
    if (verdict.type === 'refusal') throw verdict.error
    if (verdict.type === 'warning') {
      warn(context.err, printable(formatAdvice(verdict, commandPrefix(context))))
      continue
    }
    const answer = await confirm(printable(verdict.text), context)
    const error = answer === undefined ? verdict.ifUnasked : verdict.ifDeclined
    if (answer) agreed.push(verdict)
    else if (error) throw error
  }
  return agreed
}
