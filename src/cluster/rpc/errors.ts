import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `peer-none`: one of the two nodes has no peer channel.
 * - `peer-unreachable`: the connection failed.
 * - `peer-timeout`: no response arrived in time.
 * - `peer-key`: the other side did not prove that it has the cluster secret.
 * - `peer-other`: a different member answered at the address.
 * - `peer-answer`: the response is invalid or too large.
 */
type PeerErrorCode =
  | 'peer-none'
  | 'peer-unreachable'
  | 'peer-timeout'
  | 'peer-key'
  | 'peer-other'
  | 'peer-answer'

/** A failed request over the peer channel. */
export class PeerError extends SerfnodeError<PeerErrorCode> {}

/** Whether a Node.js error code means that the TLS handshake, and so the key check, failed. */
const isHandshakeError = (code: string): boolean =>
  /^ERR_(SSL|TLS)_/.test(code) || code === 'EPROTO'

/** Whether the other side knows the client's cluster id but not its key: see `serverTls`. */
export const isSecretRetired = (error: unknown): boolean =>
  error instanceof PeerError &&
  error.code === 'peer-key' &&
  /alert bad record mac/.test(String(error.cause))

/** Wraps a connection error. The message begins with `operation`. */
export const toPeerError = (operation: string, cause: unknown): PeerError => {
  if (cause instanceof PeerError) return cause
  const code = String((cause as NodeJS.ErrnoException)?.code ?? '')
  if (isHandshakeError(code)) {
    const reason = 'it does not have the secret of this cluster'
    return new PeerError('peer-key', `${operation}: ${reason}`, { cause })
  }
  if (code.startsWith('HPE_')) {
    return new PeerError('peer-answer', `${operation}: its answer is not HTTP`, { cause })
  }
  return new PeerError('peer-unreachable', `${operation}: ${describeConnectionError(code)}`, {
    cause,
    retryable: true,
  })
}

const CONNECTION_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'no route to host',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection reset',
  ETIMEDOUT: 'connection timed out',
  ENOTFOUND: 'host not found',
}

const describeConnectionError = (code: string): string =>
  CONNECTION_ERRORS[code] ?? 'connection failed'
