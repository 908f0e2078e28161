import { SerfnodeError } from './errors.ts'

export type CommandErrorCode =
  | 'usage'
  | 'configuration'
  | 'no-node'
  | 'no-engine'
  | 'not-found'
  | 'conflict'
  | 'exists'
  | 'failed'

/**
 * An error that ends a command. `facts.hint` is the next step, on one or more lines. The exit code
 * is 2 for `usage` and `configuration`, otherwise 1.
 */
export class CommandError extends SerfnodeError<CommandErrorCode> {
  constructor(
    code: CommandErrorCode,
    message: string,
    { hint, cause }: { hint?: string | undefined; cause?: unknown } = {},
  ) {
    super(code, message, { cause, facts: hint === undefined ? {} : { hint } })
  }
}
