import { formatAdvice } from '../../../src/lib/steps.ts'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import type { UpVerdict } from '../../../src/operations/up/guards/verdict.ts'
import { type ConfirmDeps, confirmVerdicts } from '../../../src/operations/up/guards/verdict.ts'

/** Prints, asks and throws as `up` does. */
export const confirmIn = (context: ConfirmDeps['context'], verdicts: readonly UpVerdict[]) =>
  confirmVerdicts(verdicts, { context, progress: createProgress(context.err) })

/** The message of the first refusal, with its hint. Empty if there is none. */
export const firstRefusal = (verdicts: readonly UpVerdict[]): string => {
  const [error] = verdicts.flatMap((verdict) => (verdict.type === 'refusal' ? verdict.error : []))
  const { facts } = (error ?? {}) as { facts?: { hint?: string } }
  return [error?.message, facts?.hint].filter(Boolean).join('\n')
}

export const listWarnings = (verdicts: readonly UpVerdict[]): string[] =>
  verdicts.flatMap((verdict) => (verdict.type === 'warning' ? formatAdvice(verdict) : []))
