import { CommandError, type CommandErrorCode, type Hint } from '../../lib/command-error.ts'
import type { NextStep } from '../../lib/steps.ts'

/**
 * Why a request has failed. Its fields are those of the API's problem details, but `detail` has no advice. Without a
 * usable response the status is 0, and the code one of:
 *
 * - `agent-down`: nothing accepted the connection, so the request was not sent
 * - `lost`, `timeout`, `malformed`: it may have been carried out
 */
export type RequestFailure = {
  status: number
  code: string
  detail: string
  steps?: readonly NextStep[]
  reason_code?: string
}

export type Explanation = {
  message: string
  code?: CommandErrorCode
  hint?: Hint
  steps?: readonly NextStep[]
}

/** A failed request to the API of a node. */
export class NodeError extends CommandError {
  readonly failure: RequestFailure

  constructor(
    failure: RequestFailure,
    { message, code = 'failed', hint, steps = failure.steps }: Explanation = {
      message: failure.detail,
    },
  ) {
    super(code, message, { hint, steps })
    this.failure = failure
  }
}

export const noAnswer = (
  code: 'agent-down' | 'lost' | 'timeout' | 'malformed',
  detail: string,
): NodeError => new NodeError({ status: 0, code, detail })

export const hasApiCode = (error: unknown, code: string): error is NodeError =>
  error instanceof NodeError && error.failure.code === code

/** Whether the request was certainly not sent, so the caller may try another way. */
export const isAgentDown = (error: unknown): boolean => hasApiCode(error, 'agent-down')

/** Whether the node has answered with a client error, as it does for a route that it lacks. */
export const isRefusal = (error: unknown): boolean =>
  error instanceof NodeError && error.failure.status >= 400 && error.failure.status < 500
