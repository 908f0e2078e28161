// A refused request changes nothing, so the host records it for the log and the timeline of each host.
import { describeError } from '../../lib/errors.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import type { CustodyContext } from './custody-context.ts'

const MAX_REFUSALS = 10
const MAX_TEXT_LENGTH = 500

/** `action` follows "cannot". `code` is for a command that decides by the reason. */
export const refusal = (action: string, reason: string, code?: string): SchedulerError =>
  new SchedulerError('conflict', `cannot ${action}: ${reason}`, {
    facts: { reason, reason_code: code },
  })

/** `request` follows "to". */
export const recordRefusal = (context: CustodyContext, request: string, error: unknown): void => {
  const reason = (error instanceof SchedulerError && error.facts['reason']) || describeError(error)
  const entry = {
    id: context.newId(),
    request: request.slice(0, MAX_TEXT_LENGTH),
    reason: `${reason}`.slice(0, MAX_TEXT_LENGTH),
  }
  context.edit(({ refusals = [] }) => ({ refusals: [...refusals, entry].slice(-MAX_REFUSALS) }))
  context.wake()
}

/** Records it as a refusal if `attempt` throws or rejects. */
export const withRefusal = <Result>(
  context: CustodyContext,
  request: string,
  attempt: () => Result,
): Result => {
  const fail = (error: unknown): never => {
    recordRefusal(context, request, error)
    throw error
  }
  try {
    const result = attempt()
    return result instanceof Promise ? (result.catch(fail) as Result) : result
  } catch (error) {
    return fail(error)
  }
}
