import { SerfnodeError } from './errors.ts'
import { formatSteps, type NextStep } from './steps.ts'

export type CommandErrorCode =
  | 'usage'
  | 'configuration'
  | 'no-node'
  | 'no-engine'
  | 'not-found'
  | 'conflict'
  | 'exists'
  | 'failed'

/** The next steps, printed below the message. A list of lists has a line for each. */
export type Hint = string | readonly NextStep[] | readonly (readonly NextStep[])[]

export const formatHint = (hint: Hint, commandPrefix?: string): string => {
  if (typeof hint === 'string') return hint
  const lines = (Array.isArray(hint[0]) ? hint : [hint]) as readonly (readonly NextStep[])[]
  return lines.map((steps) => formatSteps(steps, commandPrefix)).join('\n')
}

type CommandErrorOptions = {
  /** A command for the cluster belongs into a step, and not into a string. */
  hint?: Hint | undefined
  cause?: unknown
  steps?: readonly NextStep[] | undefined
}

/**
 * An error that ends a command. `facts.hint` is its hint as text. The exit code is 2 for `usage` and
 * `configuration`, otherwise 1.
 */
export class CommandError extends SerfnodeError<CommandErrorCode> {
  readonly hint: Hint | undefined

  constructor(
    code: CommandErrorCode,
    message: string,
    { hint, ...options }: CommandErrorOptions = {},
  ) {
    super(code, message, {
      ...options,
      facts: hint === undefined ? {} : { hint: formatHint(hint) },
    })
    this.hint = hint
  }
}
