import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `untrusted`: the certificate of the authority's server could not be verified.
 * - `refused`: the authority has answered a request with an error.
 * - `validation`: it has tried the challenge, and is not satisfied.
 */
type AcmeErrorCode =
  | 'unreachable'
  | 'untrusted'
  | 'timeout'
  | 'bad-answer'
  | 'refused'
  | 'validation'

export type AcmeFacts = {
  /** The end of the problem's URN (RFC 8555, 6.7), such as `rateLimited`. */
  type?: string | undefined
  status?: number
  retryAfterMs?: number | undefined
  /** Where the authority has sent its challenge, if it tells. */
  address?: string | undefined
}

/** Its message is one printable line, and never has a key. */
export class AcmeError extends SerfnodeError<AcmeErrorCode> {
  declare readonly facts: Readonly<AcmeFacts>
}

export const isAcmeProblem = (error: unknown, type: string): boolean =>
  error instanceof AcmeError && error.facts.type === type

/** Let's Encrypt validates from several locations. This says that the first has succeeded, and others not. */
export const SECONDARY_VALIDATION = 'During secondary validation: '

export const isSecondaryValidation = ({ message }: AcmeError): boolean =>
  message.startsWith(SECONDARY_VALIDATION)

/** lego shows no headers, but Let's Encrypt repeats `Retry-After` in its text. */
export const readRateLimit = (reason: string, nowMs: number) => {
  if (!reason.includes('acme:error:rateLimited')) return undefined
  const ms = Date.parse(/retry after ([\d: -]+ UTC)/.exec(reason)?.[1] ?? '') - nowMs
  return { type: 'rateLimited', retryAfterMs: ms > 0 ? ms : undefined }
}
