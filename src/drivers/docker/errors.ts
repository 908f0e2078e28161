import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `unreachable`: no engine listens at the address
 * - `denied`: we lack permission
 * - `timeout`: no response within the deadline, so the call may or may not have taken effect
 * - `closed`: the engine dropped the connection midway
 * - `malformed`: the response is not what an engine sends
 * - `bad-address`: the address or context is invalid
 * - `not-found`, `conflict`, `bad-request`, `server`: the engine responded with 404, 409, 400 or 5xx
 */
export type DockerErrorCode =
  | 'unreachable'
  | 'denied'
  | 'timeout'
  | 'closed'
  | 'malformed'
  | 'bad-address'
  | 'not-found'
  | 'conflict'
  | 'bad-request'
  | 'server'

const RETRYABLE: ReadonlySet<DockerErrorCode> = new Set([
  'unreachable',
  'timeout',
  'closed',
  'server',
])

/**
 * A failed engine call. `message` names the operation and includes the engine's message.
 * `facts.message` is the engine's message alone, and `facts.status` the HTTP status, if any.
 */
export class DockerError extends SerfnodeError<DockerErrorCode> {
  constructor(
    code: DockerErrorCode,
    message: string,
    options: { cause?: unknown; retryable?: boolean; facts?: Record<string, unknown> } = {},
  ) {
    super(code, message, { ...options, retryable: options.retryable ?? RETRYABLE.has(code) })
  }
}

/** Whether `error` is a DockerError and, if `code` is given, has that code. */
export const isDockerError = (error: unknown, code?: DockerErrorCode): error is DockerError =>
  error instanceof DockerError && (code === undefined || error.code === code)

/** Whether nothing listens on the engine's socket: it is stopped or shutting down. */
export const isEngineOff = (error: unknown): boolean => {
  if (!isDockerError(error, 'unreachable')) return false
  // EAGAIN means that the backlog is full: the engine is running but busy.
  return (error.cause as NodeJS.ErrnoException | undefined)?.code !== 'EAGAIN'
}
