import { join } from 'node:path'
import { ApiError } from '../../api/client/api-error.ts'
import { splitStream } from '../../api/client/stream-parsing.ts'
import { createTransport } from '../../api/client/transport.ts'
import type { EventRecord } from '../../events/bus/types.ts'
import { readFileIfExists } from '../../lib/files.ts'
import type { CliErrorCode } from '../cli-error.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { matchesContainerId } from '../engine/nodes.ts'
import { apiErrorMessage } from '../local/agent-api.ts'

type InNode = Pick<CommandContext, 'runDir' | 'signal'>

/** The other node has ten seconds to answer, and this agent some more to report that it did not. */
const ANSWER_MS = 15_000
/** A followed log may be silent for long; the agents notice when one of them is gone. */
const SILENCE_MS = 24 * 60 * 60_000
const CODES: Record<string, CliErrorCode> = { 'no-route': 'no-node', conflict: 'conflict' }

/**
 * Another node, asked by the agent of the one we are in. Calls reject with CliError, `no-node` when
 * nobody is called so.
 */
export type RemoteNode = {
  json<T>(path: string, options?: { waitMs?: number }): Promise<T>
  /** The answer line by line, without an end where the answer has none. */
  lines(path: string): AsyncGenerator<string, void, undefined>
  close(): void
}

/** Whether `wanted` is the node we are in: its name, its member id, its container's name or id. */
export const isLocalNode = async (
  wanted: string | undefined,
  { runDir }: InNode,
): Promise<boolean> => {
  if (wanted === undefined) return true
  const read = async (file: string): Promise<Record<string, unknown>> =>
    JSON.parse((await readFileIfExists(join(runDir, file))) ?? '{}')
  const [{ id, name }, own] = await Promise.all([read('boot.json'), read('own.json')])
  if (wanted === id || wanted === name || `/${wanted}` === own['Name']) return true
  return matchesContainerId(wanted, `${own['Id']}`)
}

/** The node called `node` (its name or member id), wherever it runs; undefined: the one we are in. */
export const openRemoteNode = (
  node: string | undefined,
  { runDir, signal }: InNode,
): RemoteNode => {
  const socketPath = join(runDir, 'control.sock')
  const transport = createTransport({ socketPath, ...(node !== undefined && { node }) })
  return {
    json: async <T>(path: string, { waitMs = 0 } = {}): Promise<T> => {
      const timeoutMs = ANSWER_MS + waitMs
      try {
        return JSON.parse(await transport.text(`/v1${path}`, { timeoutMs, signal })) as T
      } catch (error) {
        throw asCliError(error, node)
      }
    },
    lines: async function* (path) {
      const call = { timeoutMs: SILENCE_MS, signal }
      try {
        yield* splitStream(transport.pieces(`/v1${path}`, call), '\n')
      } catch (error) {
        throw asCliError(error, node)
      }
    },
    close: transport.close,
  }
}

const asCliError = (error: unknown, node: string | undefined): unknown => {
  if (!(error instanceof ApiError)) return error
  const deed = node === undefined ? 'ask for the members' : `ask node ${node}`
  if (error.status === 0) {
    return new CliError('failed', `${deed}: the agent of this node does not answer`, {
      cause: error,
      hint: 'only the agent can ask other nodes; check it with: serfnode status',
    })
  }
  const isUnreached = error.status === 502 || error.status === 504
  return new CliError(CODES[error.code] ?? 'failed', `${deed}: ${apiErrorMessage(error)}`, {
    ...(isUnreached && {
      hint: 'see which nodes can be reached, in the column CHANNEL of: serfnode members',
    }),
  })
}

const WAIT_MS = 60_000

type Answer = { index: string; events: EventRecord[] }

/** The history of another node and, with `follow`, what comes, in lots. Throws CliError. */
export async function* readRemoteEvents(
  far: RemoteNode,
  { follow, signal }: { follow: boolean; signal: AbortSignal },
): AsyncGenerator<EventRecord[], void, undefined> {
  let answer = await far.json<Answer>('/events')
  yield answer.events
  while (follow && !signal.aborted) {
    const path = `/events?watch=${answer.index}&wait=${WAIT_MS}ms`
    answer = await far.json<Answer>(path, { waitMs: WAIT_MS })
    if (answer.events.length > 0) yield answer.events
  }
}
