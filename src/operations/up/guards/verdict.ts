// What a rule of `up` finds. Rules only return verdicts; `confirm-verdicts.ts` prints, asks and throws them.

import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { type Advice, formatAdvice, type NextStep } from '../../../lib/steps.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Progress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { type Finding, locateFinding } from '../../../spec/compose/parse/context.ts'
import { ConfigError, type ConfigProblem } from '../../../spec/yaml/config-error.ts'
import type { OperationContext } from '../../context.ts'
import { confirm } from '../../streams/confirm.ts'

export type Question = {
  type: 'question'
  text: string
  /** The refusal if the user says no, and that if there is no terminal. Without one, `up` goes on. */
  ifDeclined?: Error | undefined
  ifUnasked?: Error | undefined
  /** The services that a yes removes. */
  removes?: readonly string[]
}

export type UpVerdict =
  | ({ type: 'warning' } & Advice)
  | { type: 'refusal'; error: Error }
  | Question

export const warning = (text: string, steps?: readonly NextStep[]): UpVerdict => ({
  type: 'warning',
  text,
  steps,
})

export const warnOfEach = (texts: readonly string[]): UpVerdict[] =>
  texts.map((text) => warning(text))

export const refusal = (error: Error): UpVerdict => ({ type: 'refusal', error })

/** One refusal for all these problems, or none. */
export const refuseProblems = (problems: readonly ConfigProblem[]): UpVerdict[] =>
  problems.length > 0 ? [refusal(new ConfigError(problems))] : []

/** Like `refuseProblems`, for keys of the Compose file. */
export const refuseFindings = (
  { source }: Pick<LoadedProject, 'source'>,
  findings: readonly Finding[],
): UpVerdict[] => refuseProblems(findings.map((finding) => locateFinding(finding, source.locate)))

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
      warn(context.err, formatAdvice(verdict, commandPrefix(context)))
      continue
    }
    const answer = await confirm(printable(verdict.text), context)
    const error = answer === undefined ? verdict.ifUnasked : verdict.ifDeclined
    if (answer) agreed.push(verdict)
    else if (error) throw error
  }
  return agreed
}

export const throwIfAny = ({ source }: LoadedProject, findings: readonly Finding[]): void => {
  const problems = findings.map((finding) => locateFinding(finding, source.locate))
  if (problems.length > 0) throw new ConfigError(problems)
}
