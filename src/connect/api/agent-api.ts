// Calls from a command inside a node to that node's agent, over the control socket. Unless noted,
// they reject with CommandError, or with an error that `isAgentDown` accepts.

import { join } from 'node:path'
import { ApiError } from '../../api/client/api-error.ts'
import type { AskOptions, Keys } from '../../api/client/api-types.ts'
import { connect } from '../../api/client/connect.ts'
import { createTransport } from '../../api/client/transport.ts'
import type { MemberQueryRecord } from '../../events/bus/types.ts'
import { CommandError, type CommandErrorCode } from '../../lib/command-error.ts'
import type { ConnectContext } from '../context.ts'

export type AgentContext = Pick<ConnectContext, 'runDir' | 'signal'>

const ERROR_CODES: Record<number, CommandErrorCode> = {
  400: 'usage',
  404: 'not-found',
  413: 'usage',
}

/**
 * Whether the connection to the agent failed, so the caller may fall back to Serf. An agent that
 * dies later than that may already have carried out the request.
 */
export const isAgentDown = (error: unknown): boolean =>
  error instanceof ApiError && (error.cause as { syscall?: unknown })?.syscall === 'connect'

/** The message without the request path, which means nothing to a user. */
export const apiErrorMessage = ({ message }: ApiError): string =>
  message.replace(/^\/v1\/\S+: /, '')

const asCommandError = (error: unknown, operation: string, hint?: string): unknown => {
  if (!(error instanceof ApiError) || isAgentDown(error)) return error
  const isOutcomeUnknown = error.status === 0 && hint !== undefined
  return new CommandError(
    ERROR_CODES[error.status] ?? 'failed',
    `${operation}: ${apiErrorMessage(error)}`,
    isOutcomeUnknown ? { hint } : {},
  )
}

const MAYBE_SENT_HINT = 'it may have been sent anyway; check with: serfnode events'

const MAYBE_ROTATING_HINT = 'it may still be in progress; check with: serfnode keys'

const connectAgent = ({ runDir }: AgentContext, timeoutMs?: number) =>
  connect({ socketPath: join(runDir, 'control.sock'), ...(timeoutMs && { timeoutMs }) })

export const emitViaAgent = async (
  name: string,
  payload: Uint8Array,
  context: AgentContext,
): Promise<void> => {
  const agent = connectAgent(context)
  try {
    await agent.raise(name, payload)
  } catch (error) {
    throw asCommandError(error, 'send the event', MAYBE_SENT_HINT)
  } finally {
    agent.close()
  }
}

const CHANNELS_TIMEOUT_MS = 2_000

/** The state of each member's peer channel, by member id; empty if the agent does not answer. */
export const fetchChannelStates = async (
  context: AgentContext,
): Promise<Map<string, { channel: string }>> => {
  const agent = connectAgent(context, CHANNELS_TIMEOUT_MS)
  try {
    const [{ id: self }, channels] = await Promise.all([agent.node(), agent.channels()])
    // The local node has just answered.
    const local = { id: self, channel: 'ok' }
    return new Map([local, ...channels].map(({ id, channel }) => [id, { channel }]))
  } catch {
    // The member list comes from Serf, and is still useful without the agent.
    return new Map()
  } finally {
    agent.close()
  }
}

/** The members for which older gossip keys are kept; undefined if the agent is down. */
export const fetchKeyHoldouts = async (
  context: AgentContext,
): Promise<readonly string[] | undefined> => {
  const agent = connectAgent(context)
  try {
    return (await agent.keys()).kept_for
  } catch (error) {
    if (!isAgentDown(error)) throw asCommandError(error, 'find out why older gossip keys are kept')
    return undefined
  } finally {
    agent.close()
  }
}

/** Makes the local node the leader of its role, unless `check` rejects. */
export const leadViaAgent = async (
  context: AgentContext,
  check: (node: { role: string }) => Promise<void>,
): Promise<{ role: string; epoch: number }> => {
  const agent = connectAgent(context)
  try {
    await check(await agent.node())
    return await agent.lead()
  } catch (error) {
    throw asCommandError(
      error,
      'lead the role',
      'it may have worked anyway; check with: serfnode status',
    )
  } finally {
    agent.close()
  }
}

export const drainViaAgent = async (
  verb: 'drain' | 'undrain',
  context: AgentContext,
): Promise<void> => {
  const agent = connectAgent(context)
  try {
    await agent[verb]()
  } catch (error) {
    throw asCommandError(
      error,
      `${verb} the node`,
      'it may still be in progress; check with: serfnode ps',
    )
  } finally {
    agent.close()
  }
}

export const rotateKeysViaAgent = async (context: AgentContext): Promise<Keys> => {
  const agent = connectAgent(context)
  try {
    return await agent.rotateKeys({ signal: context.signal })
  } catch (error) {
    throw asCommandError(error, 'rotate the gossip key', MAYBE_ROTATING_HINT)
  } finally {
    agent.close()
  }
}

/** An error that `isAgentDown` accepts is only thrown before the first answer. */
export async function* queryViaAgent(
  name: string,
  payload: Uint8Array,
  { options, context }: { options: AskOptions; context: AgentContext },
): AsyncGenerator<MemberQueryRecord, void, undefined> {
  const agent = connectAgent(context)
  try {
    yield* agent.ask(name, payload, { ...options, signal: context.signal })
  } catch (error) {
    throw asCommandError(error, 'query the members')
  } finally {
    agent.close()
  }
}

type AgentPost = {
  operation: string
  path: string
  timeoutMs: number
  /** What to do if the agent stops answering. */
  hint: string
}

/** Sends a POST that may take long, and returns the response text. Rejects with CommandError. */
export const postToAgent = async (
  { operation, path, timeoutMs, hint }: AgentPost,
  body: object,
  { runDir, signal }: AgentContext,
): Promise<string> => {
  const agent = createTransport({ socketPath: join(runDir, 'control.sock') })
  try {
    return await agent.text(path, { method: 'POST', body: JSON.stringify(body), timeoutMs, signal })
  } catch (error) {
    if (!isAgentDown(error)) throw asCommandError(error, operation, hint)
    throw new CommandError('failed', `${operation}: the agent of this node is not running`, {
      hint: 'it restarts by itself within seconds; check with: serfnode status',
    })
  } finally {
    agent.close()
  }
}

/** Longer than a watch waits. */
const CALL_TIMEOUT_MS = 60_000

/** Sends a GET, or a POST if there is a `body`, and returns the response text. */
export const callAgent = async (
  operation: string,
  path: string,
  body: object | undefined,
  { runDir, signal }: AgentContext,
): Promise<string> => {
  const agent = createTransport({ socketPath: join(runDir, 'control.sock') })
  try {
    return await agent.text(path, {
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      timeoutMs: CALL_TIMEOUT_MS,
      signal,
    })
  } catch (error) {
    throw asCommandError(error, operation)
  } finally {
    agent.close()
  }
}
