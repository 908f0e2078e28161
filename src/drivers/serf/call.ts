import { deferred } from '../../lib/async.ts'
import { endsConnection, type RpcChannel, toRefusalError } from './channel.ts'
import type { SerfCommand } from './command.ts'
import { SerfError } from './errors.ts'

// A Serf that has left this many requests unanswered is hung. Closing stops them from piling up.
const MAX_ABANDONED = 64

/**
 * Sends one command and resolves with its response. A timeout leaves the connection open: the late
 * response is recognized by its Seq and discarded, and other requests and streams continue.
 */
export const call = async <Request, Response>(
  channel: RpcChannel,
  command: SerfCommand<Request, Response>,
  request: Request,
  timeoutMs: number = channel.timeoutMs + (command.extraTimeoutMs ?? 0),
): Promise<Response> => {
  channel.assertOpen()
  const body = command.request?.(request)
  const result = deferred<Response>()

  const seq = channel.pending.add((seq) => ({
    expectsBody: (errorText) => command.response !== undefined && !endsConnection(errorText),
    onResponse: (errorText, body) => {
      // Parse before removing, so that a malformed body fails this request too.
      const reply = body === undefined ? undefined : command.response?.(body)
      channel.pending.remove(seq)
      if (!errorText) return result.resolve(reply as Response)
      const facts = body === undefined ? {} : command.facts?.(reply as Response, errorText)
      const error = toRefusalError(command.name, errorText, {
        facts,
        isRetryable: command.isRetryable,
      })
      result.reject(error)
      if (endsConnection(errorText)) channel.close(error)
    },
    onClose: (error, isLocalClose) => result.reject(closedError(command, error, isLocalClose)),
  }))

  const timer = setTimeout(() => {
    result.reject(
      new SerfError('timeout', `serf ${command.name}: no answer within ${timeoutMs} ms`),
    )
    if (channel.pending.abandon(seq) >= MAX_ABANDONED) {
      channel.close(new SerfError('timeout', `serf has left ${MAX_ABANDONED} requests unanswered`))
    }
  }, timeoutMs)
  try {
    channel.send(command.name, seq, body)
    return await result.promise
  } finally {
    clearTimeout(timer)
  }
}

const closedError = <Request, Response>(
  command: SerfCommand<Request, Response>,
  cause: SerfError,
  isLocalClose: boolean,
): SerfError => {
  const hint = cause.code === 'closed' && !isLocalClose && command.closeHint
  return new SerfError(
    cause.code,
    `serf ${command.name}: ${cause.message}${hint ? ` (${hint})` : ''}`,
    { cause, retryable: cause.retryable && !hint },
  )
}
