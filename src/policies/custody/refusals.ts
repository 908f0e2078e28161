// A refused request changes nothing, so the host records it for the log and the timeline of each host.

import { toAdvice } from '../../lib/errors.ts'
import type { Advice } from '../../lib/steps.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import type { CustodyContext } from './custody-context.ts'

const MAX_REFUSALS = 10
const MAX_TEXT_LENGTH = 500

/** Why something cannot be done. A string has no steps. */
export type Obstacle = Advice | string

export const asAdvice = (obstacle: Obstacle): Advice =>
  typeof obstacle === 'string' ? { text: obstacle } : obstacle

export const toConflict = (obstacle: Obstacle): SchedulerError => {
  const { text, steps } = asAdvice(obstacle)
  return new SchedulerError('conflict', text, { steps })
}

/** `action` follows "cannot". `code` is for a command that decides by the reason. */
export const refusal = (action: string, obstacle: Obstacle, code?: string): SchedulerError => {
  const { text: reason, steps } = asAdvice(obstacle)
  const facts = { reason, reason_code: code }
  return new SchedulerError('conflict', `cannot ${action}: ${reason}`, { facts, steps })
}

/** The fields of a move or a series that has failed. They replace those of an earlier failure. */
export const toFailure = (obstacle: Obstacle) => {
  const { text, steps } = asAdvice(obstacle)
  return { error: text, steps: steps?.length ? steps : undefined }
}

/** `request` follows "to". */
export const recordRefusal = (context: CustodyContext, request: string, error: unknown): void => {
  const { text, steps } = toAdvice(error)
  const reason = (error instanceof SchedulerError && error.facts['reason']) || text
  const entry = {
    id: context.newId(),
    request: request.slice(0, MAX_TEXT_LENGTH),
    reason: `${reason}`.slice(0, MAX_TEXT_LENGTH),
    // A command that is cut short would be another one.
    steps: steps.filter(({ command = '' }) => command.length <= MAX_TEXT_LENGTH),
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
