import { join } from 'node:path'
import { ApiError } from '../../api/client/api-error.ts'
import { splitStream } from '../../api/client/stream-parsing.ts'
import { createTransport } from '../../api/client/transport.ts'
import type { EventRecord } from '../../events/bus/types.ts'
import { CommandError, type CommandErrorCode } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { matchesContainerId } from '../nodes/nodes.ts'
import { type AgentContext, apiErrorMessage } from './agent-api.ts'

/**
 * The remote node has ten seconds to answer; the local agent needs some more to report a timeout.
 */
const RESPONSE_TIMEOUT_MS = 15_000
/** A followed log may be idle for long; the agents notice when the other side dies. */
const IDLE_TIMEOUT_MS = 24 * 60 * 60_000
const ERROR_CODES: Record<string, CommandErrorCode> = {
  'no-route': 'no-node',
  conflict: 'conflict',
}

/**
 * Another node, queried through the local agent. Calls reject with CommandError, with the code
 * `no-node` if no member has that name.
 */
export type RemoteNode = {
  json<T>(path: string, options?: { waitMs?: number }): Promise<T>
  /** Streams the response line by line, for as long as it lasts. */
  lines(path: string): AsyncGenerator<string, void, undefined>
  close(): void
}

/** Whether `target` is the local node's name, member id, container name or container id. */
export const isLocalNode = async (
  target: string | undefined,
  { runDir }: AgentContext,
): Promise<boolean> => {
  if (target === undefined) return true
  const read = async (file: string): Promise<Record<string, unknown>> =>
    JSON.parse((await readFileIfExists(join(runDir, file))) ?? '{}')
  const [{ id, name }, container] = await Promise.all([read('boot.json'), read('own.json')])
  if (target === id || target === name || `/${target}` === container['Name']) return true
  return matchesContainerId(target, `${container['Id']}`)
}

/** Opens the node with this name or member id, on any host; undefined opens the local node. */
export const openRemoteNode = (
  node: string | undefined,
  { runDir, signal }: AgentContext,
): RemoteNode => {
  const socketPath = join(runDir, 'control.sock')
  const transport = createTransport({ socketPath, ...(node !== undefined && { node }) })
  return {
    json: async <T>(path: string, { waitMs = 0 } = {}): Promise<T> => {
      const timeoutMs = RESPONSE_TIMEOUT_MS + waitMs
      try {
        return JSON.parse(await transport.text(`/v1${path}`, { timeoutMs, signal })) as T
      } catch (error) {
        throw asCommandError(error, node)
      }
    },
    lines: async function* (path) {
      const call = { timeoutMs: IDLE_TIMEOUT_MS, signal }
      try {
        yield* splitStream(transport.chunks(`/v1${path}`, call), '\n')
      } catch (error) {
        throw asCommandError(error, node)
      }
    },
    close: transport.close,
  }
}

const asCommandError = (error: unknown, node: string | undefined): unknown => {
  if (!(error instanceof ApiError)) return error
  const operation = node === undefined ? 'list the members' : `query node ${node}`
  if (error.status === 0) {
    return new CommandError('failed', `${operation}: the agent of this node does not answer`, {
      cause: error,
      hint: 'only the agent can query other nodes; check it with: serfnode status',
    })
  }
  const isUnreachable = error.status === 502 || error.status === 504
  return new CommandError(
    ERROR_CODES[error.code] ?? 'failed',
    `${operation}: ${apiErrorMessage(error)}`,
    {
      ...(isUnreachable && {
        hint: 'to see which nodes are reachable, check the column CHANNEL of: serfnode members',
      }),
    },
  )
}

const WATCH_MS = 60_000

type EventsResponse = { index: string; events: EventRecord[] }

/**
 * Yields batches of another node's event history and, with `follow`, of new events. Throws
 * CommandError.
 */
export async function* readRemoteEvents(
  remote: RemoteNode,
  { follow, signal }: { follow: boolean; signal: AbortSignal },
): AsyncGenerator<EventRecord[], void, undefined> {
  let response = await remote.json<EventsResponse>('/events')
  yield response.events
  while (follow && !signal.aborted) {
    const path = `/events?watch=${response.index}&wait=${WATCH_MS}ms`
    response = await remote.json<EventsResponse>(path, { waitMs: WATCH_MS })
    if (response.events.length > 0) yield response.events
  }
}
