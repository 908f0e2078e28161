import { isDockerError } from '../drivers/docker/errors.ts'
import { SerfnodeError } from '../lib/errors.ts'
import { ConfigError } from '../spec/yaml/config-error.ts'

export type CliErrorCode =
  | 'usage'
  | 'configuration'
  | 'no-node'
  | 'no-engine'
  | 'not-found'
  | 'conflict'
  | 'exists'
  | 'failed'

const USAGE_CODES: readonly string[] = ['usage', 'configuration']

/**
 * An error that ends a command. `facts.hint` is the next step, on one or more lines. The exit code
 * is 2 for `usage` and `configuration`, otherwise 1.
 */
export class CliError extends SerfnodeError<CliErrorCode> {
  constructor(
    code: CliErrorCode,
    message: string,
    { hint, cause }: { hint?: string; cause?: unknown } = {},
  ) {
    super(code, message, { cause, facts: hint === undefined ? {} : { hint } })
  }
}

/** 2 for usage and configuration, 1 for every other failure. */
export const toExitCode = (error: unknown): number =>
  error instanceof ConfigError ||
  isDockerError(error, 'bad-address') ||
  (error instanceof CliError && USAGE_CODES.includes(error.code))
    ? 2
    : 1
