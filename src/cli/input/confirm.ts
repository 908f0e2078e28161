import { untilAborted } from '../../lib/time.ts'
import type { CommandContext } from '../command.ts'

/** Asks a yes/no question on the terminal. Resolves to undefined if there is no terminal. */
export const confirm = async (
  question: string,
  { stdin, err, signal }: Pick<CommandContext, 'stdin' | 'err' | 'signal'>,
): Promise<boolean | undefined> => {
  if (stdin.isTTY !== true || !err.isTty) return undefined
  err.write(`${question} [y/N] `)
  const answer = await Promise.race([readLine(stdin), untilAborted(signal).then(() => '')])
  return /^y(es)?$/i.test(answer.trim())
}

const readLine = async (stdin: CommandContext['stdin']): Promise<string> => {
  let text = ''
  for await (const chunk of stdin) {
    text += Buffer.from(chunk).toString()
    if (text.includes('\n')) break
  }
  return text.split('\n')[0] ?? ''
}
