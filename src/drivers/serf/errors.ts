import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `connect`: no TCP connection to Serf's RPC (refused, unreachable or timed out)
 * - `auth`: Serf requires an auth key, or a different one
 * - `closed`: the connection closed before the response, or before the call
 * - `timeout`: no response in time; the command may still run, or may have run
 * - `refused`: Serf responded with an error text, which is in the message
 * - `malformed`: the data is not Serf's RPC; the connection is closed
 */
type SerfErrorCode = 'connect' | 'auth' | 'closed' | 'timeout' | 'refused' | 'malformed'

const RETRYABLE = new Set<SerfErrorCode>(['connect', 'closed', 'timeout'])

export class SerfError extends SerfnodeError<SerfErrorCode> {
  constructor(
    code: SerfErrorCode,
    message: string,
    options: { cause?: unknown; retryable?: boolean; facts?: Record<string, unknown> } = {},
  ) {
    super(code, message, { retryable: RETRYABLE.has(code), ...options })
  }
}
