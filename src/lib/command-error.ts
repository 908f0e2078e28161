import { SerfnodeError } from './errors.ts'
import type { NextStep } from './steps.ts'

export type CommandErrorCode =
  | 'usage'
  | 'configuration'
  | 'no-node'
  | 'no-engine'
  | 'not-found'
  | 'conflict'
  | 'exists'
  | 'failed'

/** The next step, on lines of its own. One that has a command for the cluster is a list of steps. */
export type Hint = string | readonly NextStep[]

/**
 * An error that ends a command. `facts.hint` is its `Hint`. The exit code
 * is 2 for `usage` and `configuration`, otherwise 1.
 */
export class CommandError extends SerfnodeError<CommandErrorCode> {
  constructor(
    code: CommandErrorCode,
    message: string,
    {
      hint,
      ...options
    }: { hint?: Hint | undefined; cause?: unknown; steps?: readonly NextStep[] | undefined } = {},
  ) {
    super(code, message, { ...options, facts: hint === undefined ? {} : { hint } })
  }
}
