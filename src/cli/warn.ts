import type { Screen } from './screen.ts'

/** Prints a warning. Text from members, children or files has to be `printable` already. */
export const warn = (err: Pick<Screen, 'line' | 'paint'>, text: string): void =>
  err.line(`${err.paint('yellow', 'warning:')} ${text}`)
