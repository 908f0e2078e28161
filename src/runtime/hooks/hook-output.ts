import { printable } from '../../lib/terminal/printable.ts'

/** Adds the last lines of a hook to a message for users. */
export const withHookOutput = (message: string, lines: readonly string[]): string =>
  [message, ...lines.map((line) => `  ${printable(line)}`)].join('\n')
