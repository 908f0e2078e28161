import type { ConnectContext } from '../connect/context.ts'
import type { Screen, Stdin } from '../lib/terminal/screen.ts'

/** What an operation may use. It returns its result, and the caller decides how to show that. */
export type OperationContext = ConnectContext & {
  cwd: string
  /** For answers to questions, and for `--file -`. */
  stdin: Stdin
}

/** For an operation whose results arrive over time, such as a container's output or the moves of a drain. */
export type StreamingContext = OperationContext & { out: Screen }
