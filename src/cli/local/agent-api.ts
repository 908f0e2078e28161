import { join } from 'node:path'
import { ApiError } from '../../api/client/api-error.ts'
import type { AskOptions, Keys } from '../../api/client/api-types.ts'
import { connect } from '../../api/client/connect.ts'
import { createTransport } from '../../api/client/transport.ts'
import type { MemberQueryRecord } from '../../events/bus/types.ts'
import { CliError, type CliErrorCode } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'

type InNode = Pick<CommandContext, 'runDir' | 'signal'>

const CODES: Record<number, CliErrorCode> = { 400: 'usage', 404: 'not-found', 413: 'usage' }

/**
 * No agent listens, so the caller may ask serf itself. An agent that ends later may have done what it
 * was asked for.
 */
export const isAgentDown = (error: unknown): boolean =>
  error instanceof ApiError && (error.cause as { syscall?: unknown })?.syscall === 'connect'

/** The message without the path of the call, which means nothing to a user. */
export const apiErrorMessage = ({ message }: ApiError): string =>
  message.replace(/^\/v1\/\S+: /, '')

const asCliError = (error: unknown, deed: string, hint?: string): unknown => {
  if (!(error instanceof ApiError) || isAgentDown(error)) return error
  const isUnknown = error.status === 0 && hint !== undefined
  return new CliError(
    CODES[error.status] ?? 'failed',
    `${deed}: ${apiErrorMessage(error)}`,
    isUnknown ? { hint } : {},
  )
}

const MAY_BE_SENT = 'it may have been sent anyway; check with: serfnode events'

const MAY_GO_ON = 'it may still be going on; check with: serfnode keys'

const open = ({ runDir }: InNode, timeoutMs?: number) =>
  connect({ socketPath: join(runDir, 'control.sock'), ...(timeoutMs && { timeoutMs }) })

/** Sends an event through this node's agent. Rejects with CliError, or an error that `isAway` accepts. */
export const emitViaAgent = async (
  name: string,
  payload: Uint8Array,
  context: InNode,
): Promise<void> => {
  const agent = open(context)
  try {
    await agent.raise(name, payload)
  } catch (error) {
    throw asCliError(error, 'send the event', MAY_BE_SENT)
  } finally {
    agent.close()
  }
}

const CHANNELS_MS = 2_000

/** The state of each member's peer channel, by member id; empty when no agent answers. */
export const fetchChannelStates = async (
  context: InNode,
): Promise<Map<string, { channel: string }>> => {
  const agent = open(context, CHANNELS_MS)
  try {
    const [{ id: self }, channels] = await Promise.all([agent.node(), agent.channels()])
    // The node that is asked has just answered.
    const own = { id: self, channel: 'ok' }
    return new Map([own, ...channels].map(({ id, channel }) => [id, { channel }]))
  } catch {
    // The list of members is serf's, and is there without the agent.
    return new Map()
  } finally {
    agent.close()
  }
}

/** Names of the members for which older gossip keys are kept; undefined when no agent answers. */
export const fetchKeyHoldouts = async (context: InNode): Promise<readonly string[] | undefined> => {
  const agent = open(context)
  try {
    return (await agent.keys()).kept_for
  } catch (error) {
    if (!isAgentDown(error)) throw asCliError(error, 'find out why older gossip keys are kept')
    return undefined
  } finally {
    agent.close()
  }
}

/** Makes the node we are in the leader of its role, if `check` does not reject. Rejects as `raiseByAgent` does. */
export const leadViaAgent = async (
  context: InNode,
  check: (node: { role: string }) => Promise<void>,
): Promise<{ role: string; epoch: number }> => {
  const agent = open(context)
  try {
    await check(await agent.node())
    return await agent.lead()
  } catch (error) {
    throw asCliError(
      error,
      'lead the role',
      'it may have worked anyway; check with: serfnode status',
    )
  } finally {
    agent.close()
  }
}

/** Takes the node we are in out of use, or back. Rejects as `raiseByAgent` does. */
export const drainViaAgent = async (verb: 'drain' | 'undrain', context: InNode): Promise<void> => {
  const agent = open(context)
  try {
    await agent[verb]()
  } catch (error) {
    throw asCliError(error, `${verb} the node`, 'it may still be going on; check with: serfnode ps')
  } finally {
    agent.close()
  }
}

/** Rotates the gossip key through this node's agent. Rejects as `raiseByAgent` does. */
export const rotateKeysViaAgent = async (context: InNode): Promise<Keys> => {
  const agent = open(context)
  try {
    return await agent.rotateKeys({ signal: context.signal })
  } catch (error) {
    throw asCliError(error, 'rotate the gossip key', MAY_GO_ON)
  } finally {
    agent.close()
  }
}

/** Sends a query through this node's agent. Throws CliError, or before any answer an error that `isAway` accepts. */
export async function* queryViaAgent(
  name: string,
  payload: Uint8Array,
  { options, context }: { options: AskOptions; context: InNode },
): AsyncGenerator<MemberQueryRecord, void, undefined> {
  const agent = open(context)
  try {
    yield* agent.ask(name, payload, { ...options, signal: context.signal })
  } catch (error) {
    throw asCliError(error, 'ask the members')
  } finally {
    agent.close()
  }
}

/** Longer than a watch waits. */
const CALL_MS = 60_000

/** The answer of this node's agent to a GET, or to a POST of `body`. Rejects as `raiseByAgent` does. */
export const callAgent = async (
  deed: string,
  path: string,
  body: object | undefined,
  { runDir, signal }: InNode,
): Promise<string> => {
  const agent = createTransport({ socketPath: join(runDir, 'control.sock') })
  try {
    return await agent.text(path, {
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      timeoutMs: CALL_MS,
      signal,
    })
  } catch (error) {
    throw asCliError(error, deed)
  } finally {
    agent.close()
  }
}
