import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { HTTP_ERRORS, HttpError } from './http-error.ts'

/** An error as RFC 9457 has it; `code` is one of a closed set, for programs. */
export type ProblemDetails = {
  type: string
  title: string
  status: number
  detail: string
  code: string
}

/** Status and title for errors of other layers, by their codes. */
const STATUS: Readonly<Record<string, readonly [number, string]>> = {
  name: [400, 'Wrong name'],
  payload: [400, 'Wrong payload'],
  filter: HTTP_ERRORS.json,
  'no-member': [404, 'Nobody of that name'],
  'payload-size': [413, 'Payload too large'],
  rate: [429, 'Too many events'],
  'not-found': [404, 'Not found'],
  conflict: [409, 'Not possible now'],
  'bad-request': [400, 'Refused by the engine'],
  'peer-none': [404, 'No peer channel'],
  'peer-unreachable': [502, 'Node not reached'],
  'peer-timeout': [504, 'No answer in time'],
  'peer-key': [502, 'Node not authenticated'],
  'peer-other': [502, 'Another node is there'],
  'peer-answer': [502, 'No answer'],
}

/** `error` as a problem; unknown codes are 503 when retryable, else 502, and our own defects 500. */
export const toProblem = (error: unknown): ProblemDetails => {
  if (!(error instanceof SerfnodeError)) {
    return problem(
      500,
      'Failure',
      'internal',
      'the node could not handle this request; see its log',
    )
  }
  const { code } = error
  const known = error instanceof HttpError ? HTTP_ERRORS[error.code] : statusOf(error)
  const [status, title] = known ?? (error.retryable ? UNAVAILABLE : FAILED)
  // A filter is a part of the body, and callers know the code of a wrong body.
  return problem(status, title, code === 'filter' ? 'json' : code, describeError(error))
}

// A time-out that no query can have is the caller's mistake; one that ran out may succeed next time.
const statusOf = ({ code, retryable }: SerfnodeError): readonly [number, string] | undefined => {
  if (code === 'timeout') return retryable ? [504, 'No answer in time'] : [400, 'Wrong timeout']
  return Object.hasOwn(STATUS, code) ? STATUS[code] : undefined
}

const UNAVAILABLE = [503, 'Not available now'] as const
const FAILED = [502, 'Failed'] as const

const problem = (status: number, title: string, code: string, detail: string): ProblemDetails => ({
  type: `urn:serfnode:problem:${code}`,
  title,
  status,
  detail,
  code,
})

/** The HTTP headers to send with a problem. */
export const problemHeaders = (error: unknown): Record<string, string> => {
  if (!(error instanceof SerfnodeError)) return {}
  const headers = error.facts['headers']
  if (typeof headers === 'object' && headers !== null) return headers as Record<string, string>
  const waitMs = error.facts['retry_after_ms']
  return typeof waitMs === 'number' ? { 'retry-after': `${Math.ceil(waitMs / 1000)}` } : {}
}
