import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { untilAborted } from '../../lib/time.ts'
import type { OperationContext } from '../context.ts'

type PromptContext = Pick<OperationContext, 'stdin' | 'err' | 'signal'>

export const canAsk = ({ stdin, err }: PromptContext): boolean => stdin.isTTY === true && err.isTty

/** Asks a yes/no question on the terminal. Resolves to undefined if there is no terminal. */
export const confirm = async (
  question: string,
  context: PromptContext,
): Promise<boolean | undefined> =>
  canAsk(context) ? ((await readAnswer(question, context)) ?? false) : undefined

/** Throws CommandError `usage` unless the user agrees to the consequence. `command` lacks only `--yes`. */
export const requireConsent = async (
  consequence: string,
  command: string,
  context: PromptContext,
): Promise<void> => {
  if (await confirm(printable(`${consequence}. Continue?`), context)) return
  throw new CommandError('usage', consequence, { hint: `to confirm: ${command} --yes` })
}

/** Rejects unless the user accepts the consequence of an operation. */
export type Consent = (consequence: string) => Promise<void>

/** The consent of a command that has `--yes`. */
export const askUnless =
  (yes: boolean | undefined, command: string, context: PromptContext): Consent =>
  async (consequence) => {
    if (!yes) await requireConsent(consequence, command, context)
  }

/** Like `confirm`, but also takes the answer from a pipe. Undefined if the input just ends. */
export const readAnswer = async (
  question: string,
  { stdin, err, signal }: PromptContext,
): Promise<boolean | undefined> => {
  err.write(`${question} [y/N] `)
  const answer = await Promise.race([readLine(stdin), untilAborted(signal).then(() => 'no')])
  if (stdin.isTTY !== true) err.write('\n')
  return answer === undefined ? undefined : /^y(es)?$/i.test(answer.trim())
}

const readLine = async (stdin: OperationContext['stdin']): Promise<string | undefined> => {
  let text = ''
  // The input stays open for the next question, or for the container of `run`.
  for await (const chunk of stdin.iterator?.({ destroyOnReturn: false }) ?? stdin) {
    text += Buffer.from(chunk).toString()
    if (text.includes('\n')) break
  }
  return text === '' ? undefined : text.split('\n')[0]
}
