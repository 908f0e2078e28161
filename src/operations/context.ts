import type { ConnectContext } from '../connect/context.ts'
import type { Screen, Stdin } from '../lib/terminal/screen.ts'

/** What an operation may use. It returns its result, and the caller decides how to show that. */
export type OperationContext = ConnectContext & {
  cwd: string
  /** For answers to questions, and for `--file -`. */
  stdin: Stdin
}

/** For an operation whose result is a stream, such as the output of a container. */
export type StreamingContext = OperationContext & { out: Screen }
