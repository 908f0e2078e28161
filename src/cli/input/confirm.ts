import { untilAborted } from '../../lib/time.ts'
import type { CommandContext } from '../command.ts'

type PromptContext = Pick<CommandContext, 'stdin' | 'err' | 'signal'>

/** Asks a yes/no question on the terminal. Resolves to undefined if there is no terminal. */
export const confirm = async (
  question: string,
  context: PromptContext,
): Promise<boolean | undefined> =>
  context.stdin.isTTY === true && context.err.isTty
    ? ((await readAnswer(question, context)) ?? false)
    : undefined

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

const readLine = async (stdin: CommandContext['stdin']): Promise<string | undefined> => {
  let text = ''
  for await (const chunk of stdin) {
    text += Buffer.from(chunk).toString()
    if (text.includes('\n')) break
  }
  return text === '' ? undefined : text.split('\n')[0]
}
