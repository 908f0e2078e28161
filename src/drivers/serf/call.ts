import { deferred } from '../../lib/async.ts'
import { endsConnection, type RpcChannel, toRefusalError } from './channel.ts'
import type { SerfCommand } from './command.ts'
import { SerfError } from './errors.ts'

// A Serf that owes this many answers hangs: the connection is closed, so that they do not pile up.
const MAX_ABANDONED = 64

/**
 * Sends one command and resolves with its answer. A time-out leaves the connection open: the late
 * answer is recognised by its Seq, read and thrown away, and other waiters and streams go on.
 */
export const call = async <Request, Response>(
  line: RpcChannel,
  command: SerfCommand<Request, Response>,
  request: Request,
  timeoutMs: number = line.timeoutMs + (command.slowMs ?? 0),
): Promise<Response> => {
  line.assertOpen()
  const body = command.request?.(request)
  const answer = deferred<Response>()

  const seq = line.waiters.add((seq) => ({
    wantsBody: (errorText) => command.response !== undefined && !endsConnection(errorText),
    take: (errorText, body) => {
      // First read, then remove: a malformed body must fail this waiter too.
      const reply = body === undefined ? undefined : command.response?.(body)
      line.waiters.remove(seq)
      if (!errorText) return answer.resolve(reply as Response)
      const facts = body === undefined ? {} : command.facts?.(reply as Response, errorText)
      const error = toRefusalError(command.name, errorText, { facts, heals: command.heals })
      answer.reject(error)
      if (endsConnection(errorText)) line.close(error)
    },
    fail: (error, ours) => answer.reject(closedError(command, error, ours)),
  }))

  const timer = setTimeout(() => {
    answer.reject(
      new SerfError('timeout', `serf ${command.name}: no answer within ${timeoutMs} ms`),
    )
    if (line.waiters.abandon(seq) >= MAX_ABANDONED) {
      line.close(new SerfError('timeout', `serf has left ${MAX_ABANDONED} requests unanswered`))
    }
  }, timeoutMs)
  try {
    line.send(command.name, seq, body)
    return await answer.promise
  } finally {
    clearTimeout(timer)
  }
}

const closedError = <Request, Response>(
  command: SerfCommand<Request, Response>,
  cause: SerfError,
  ours: boolean,
): SerfError => {
  const why = cause.code === 'closed' && !ours && command.closedBecause
  return new SerfError(
    cause.code,
    `serf ${command.name}: ${cause.message}${why ? ` (${why})` : ''}`,
    { cause, retryable: cause.retryable && !why },
  )
}
