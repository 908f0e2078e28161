import { describeError, SerfnodeError, toAdvice } from '../../lib/errors.ts'
import type { ApiBody } from '../schema/components.ts'
import { HTTP_ERRORS, HttpError } from './http-error.ts'
import { json, PROBLEM_TYPE, type RouteResponse } from './route.ts'

type ProblemDetails = ApiBody<'Problem'>

type StatusAndTitle = readonly [status: number, title: string]

/** For errors of the layers below, by error code. */
const DOMAIN_ERRORS: Readonly<Record<string, StatusAndTitle>> = {
  name: [400, 'Invalid name'],
  token: [400, 'Invalid token'],
  payload: HTTP_ERRORS.payload,
  filter: HTTP_ERRORS.json,
  'no-member': [404, 'No such member'],
  'payload-size': [413, 'Payload too large'],
  rate: [429, 'Too many events'],
  'not-found': [404, 'Not found'],
  conflict: [409, 'Conflict'],
  'bad-request': [400, 'Refused by the engine'],
  'peer-none': [404, 'No peer channel'],
  'peer-unreachable': [502, 'Node unreachable'],
  'peer-timeout': [504, 'Timed out'],
  'peer-key': [502, 'Node not authenticated'],
  'peer-other': [502, 'Another node responded'],
  'peer-answer': [502, 'Invalid response'],
}

const UNAVAILABLE: StatusAndTitle = [503, 'Temporarily unavailable']
const FAILED: StatusAndTitle = [502, 'Failed']

/** Unknown codes become 503 if retryable and 502 otherwise. Unexpected errors become 500. */
export const toProblem = (error: unknown): ProblemDetails => {
  if (!(error instanceof SerfnodeError)) {
    const detail = 'the node could not handle this request; see its log'
    return createProblem(500, 'Internal error', 'internal', detail)
  }
  const known = error instanceof HttpError ? HTTP_ERRORS[error.code] : findDomainStatus(error)
  const [status, title] = known ?? (error.retryable ? UNAVAILABLE : FAILED)
  // A query filter is part of the body, so clients get the code for an invalid body.
  const code = error.code === 'filter' ? 'json' : error.code
  const { text: cause, steps } = toAdvice(error)
  const problem = {
    ...createProblem(status, title, code, describeError(error)),
    ...(steps.length > 0 && { cause, steps: [...steps] }),
  }
  const { reason_code } = error.facts
  return typeof reason_code === 'string' ? { ...problem, reason_code } : problem
}

const findDomainStatus = ({ code, retryable }: SerfnodeError): StatusAndTitle | undefined => {
  // An out-of-range timeout is the client's mistake; an expired one may succeed next time.
  if (code === 'timeout') return retryable ? [504, 'Timed out'] : [400, 'Invalid timeout']
  return Object.hasOwn(DOMAIN_ERRORS, code) ? DOMAIN_ERRORS[code] : undefined
}

export const createProblem = (
  status: number,
  title: string,
  code: string,
  detail: string,
): ProblemDetails => ({ type: `urn:serfnode:problem:${code}`, title, status, detail, code })

export const problemResponse = (problem: ProblemDetails): RouteResponse => ({
  ...json(problem),
  status: problem.status,
  type: PROBLEM_TYPE,
})

/** The HTTP headers that an error asks for, such as `Retry-After`. */
export const problemHeaders = (error: unknown): Record<string, string> => {
  if (!(error instanceof SerfnodeError)) return {}
  const headers = error.facts['headers']
  if (typeof headers === 'object' && headers !== null) return headers as Record<string, string>
  const waitMs = error.facts['retry_after_ms']
  return typeof waitMs === 'number' ? { 'retry-after': `${Math.ceil(waitMs / 1000)}` } : {}
}
