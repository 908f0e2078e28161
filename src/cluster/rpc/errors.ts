import { SerfnodeError } from '../../lib/errors.ts'

/**
 * `peer-none`: there is no channel to ask by; `peer-unreachable`: nobody could be connected to;
 * `peer-timeout`; `peer-key`: the other end does not prove that it has the cluster's secret;
 * `peer-other`: another member answers there; `peer-answer`: what came is no answer, or too large.
 */
export type PeerErrorCode =
  | 'peer-none'
  | 'peer-unreachable'
  | 'peer-timeout'
  | 'peer-key'
  | 'peer-other'
  | 'peer-answer'

/** A request over the peer channel that failed. */
export class PeerError extends SerfnodeError<PeerErrorCode> {}

/** What of Node's failed connections is a failed proof of the key. */
const isHandshake = (code: string): boolean => /^ERR_(SSL|TLS)_/.test(code) || code === 'EPROTO'

/** What went wrong with a connection, in our words; `deed` is the beginning of the message. */
export const toPeerError = (deed: string, cause: unknown): PeerError => {
  if (cause instanceof PeerError) return cause
  const code = String((cause as NodeJS.ErrnoException)?.code ?? '')
  if (isHandshake(code)) {
    const why = 'it does not have the secret of this cluster'
    return new PeerError('peer-key', `${deed}: ${why}`, { cause })
  }
  if (code.startsWith('HPE_')) {
    return new PeerError('peer-answer', `${deed}: its answer is not HTTP`, { cause })
  }
  return new PeerError('peer-unreachable', `${deed}: ${wordsOf(code)}`, { cause, retryable: true })
}

const WORDS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nobody listens there',
  EHOSTUNREACH: 'there is no route to that address',
  ENETUNREACH: 'there is no route to that address',
  ECONNRESET: 'the connection was cut',
  EPIPE: 'the connection was cut',
  ETIMEDOUT: 'the connection was lost',
  ENOTFOUND: 'there is no host of that name',
}

const wordsOf = (code: string): string => WORDS[code] ?? 'no connection'
