import type { RequestBody } from './codec.ts'
import { SerfError } from './errors.ts'
import type { PendingRequests } from './pending-requests.ts'

/** The side of a connection that calls and subscriptions use. */
export type RpcChannel = {
  pending: PendingRequests
  /** The timeout for an ordinary response. */
  timeoutMs: number
  /** Throws if the connection is closed. */
  assertOpen: () => void
  send: (command: string, seq: number, body: RequestBody | undefined) => void
  close: (error: SerfError) => void
}

const AUTH_REQUIRED = 'Authentication required'
const INVALID_TOKEN = 'Invalid authentication token'
/** After these error texts Serf sends no body, whatever the command. */
const FATAL_ERRORS = new Set([AUTH_REQUIRED, 'Handshake required', 'Unsupported command'])

/** Whether the connection is unusable after this error: Serf has not read the request body, or hangs up. */
export const endsConnection = (errorText: string): boolean => FATAL_ERRORS.has(errorText)

/** Converts Serf's error text to a SerfError. */
export const toRefusalError = (
  command: string,
  errorText: string,
  { facts, isRetryable = false }: { facts?: Record<string, unknown>; isRetryable?: boolean } = {},
): SerfError => {
  // `join` sends several indented lines, and a member can put anything into the error of a key command.
  const text = errorText.replace(/[\s\p{Cc}]+/gu, ' ').trim()
  const isAuthError = errorText === AUTH_REQUIRED || errorText === INVALID_TOKEN
  return new SerfError(isAuthError ? 'auth' : 'refused', `serf ${command}: ${text}`, {
    retryable: isRetryable && !isAuthError,
    facts,
  })
}
