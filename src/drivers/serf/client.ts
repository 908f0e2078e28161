// The client for Serf's msgpack RPC. Each command's wire format is in commands/. This folder uses
// Serf's terms and knows nothing about Serfnode.

import { call } from './call.ts'
import type { SerfCommand, SerfPayload } from './command.ts'
import { event } from './commands/event.ts'
import { auth, handshake } from './commands/handshake.ts'
import { join, joinTimeoutMs } from './commands/join.ts'
import { installKey, listKeys, removeKey, type SerfKeyReply, useKey } from './commands/keys.ts'
import { forceLeave, leave } from './commands/leave.ts'
import { type MembersFilteredRequest, members, membersFiltered } from './commands/members.ts'
import { monitor, type SerfLogLevel } from './commands/monitor.ts'
import { type QueryRecord, type QueryRequest, query, respond } from './commands/query.ts'
import { type SerfStats, stats } from './commands/stats.ts'
import { type SerfEvent, stream } from './commands/stream.ts'
import { type TagsRequest, tags } from './commands/tags.ts'
import { openConnection } from './connection.ts'
import { SerfError } from './errors.ts'
import type { SerfMember } from './member.ts'
import { type SerfStream, subscribe } from './subscription.ts'

export type { SerfPayload } from './command.ts'
export type { SerfKeyReply } from './commands/keys.ts'
export type { SerfLogLevel } from './commands/monitor.ts'
export type { QueryRecord, QueryRequest } from './commands/query.ts'
export type { SerfStats } from './commands/stats.ts'
export type {
  SerfEvent,
  SerfUserEvent,
} from './commands/stream.ts'
export type { TagsRequest } from './commands/tags.ts'
export { SerfError } from './errors.ts'
export type { SerfMember } from './member.ts'
export type { SerfStream } from './subscription.ts'

type SerfConnectOptions = {
  /** Default: 127.0.0.1. */
  host?: string
  port: number
  /** Serf's `rpc_auth`. */
  authKey?: string
  /** For connecting and for each ordinary response. Default: 2000. */
  timeoutMs?: number
  /** Aborts the connection attempt or, later, closes the connection. */
  signal?: AbortSignal
}

/**
 * One connection to Serf's RPC. Serf runs the commands of a connection sequentially, so commands that
 * may block (join, tags, keys) and streams belong on connections of their own.
 *
 * Every method rejects with SerfError. After a timeout the command may or may not have run, and the
 * connection stays usable. Commands that are slow in Serf itself (leave, force-leave, tags, the key
 * commands, and join with 10 s per address) get that time in addition to `timeoutMs`.
 */
export type SerfConnection = {
  members: () => Promise<SerfMember[]>
  /**
   * Takes Go regular expressions, each matched against the whole value. Serf closes the connection
   * if one is invalid, and the error then names that cause.
   */
  membersFiltered: (filter: MembersFilteredRequest) => Promise<SerfMember[]>
  /** Resolves to the number of addresses that responded, and rejects if none did. `replay` defaults to false. */
  join: (
    addrs: readonly string[],
    options?: { replay?: boolean; timeoutMs?: number },
  ) => Promise<number>
  /** Leaves the cluster. Serf then exits, which closes the connection. */
  leave: () => Promise<void>
  /** For failed members. `prune` removes them from the list; pruning a live member stalls the cluster. */
  forceLeave: (name: string, options?: { prune?: boolean }) => Promise<void>
  /** `coalesce` keeps only the newest event of each name. It defaults to false. */
  event: (name: string, payload?: SerfPayload, options?: { coalesce?: boolean }) => Promise<void>
  /** Always runs until its deadline, and the last record is `done`. The loop may be left early. */
  query: (request: QueryRequest, signal?: AbortSignal) => SerfStream<QueryRecord>
  /** Responds to a `query` event. The id is valid only on the connection that streamed the event. */
  respond: (id: number, payload?: SerfPayload) => Promise<void>
  tags: (change: TagsRequest) => Promise<void>
  stats: () => Promise<SerfStats>
  /**
   * `types` is `*` or a list like `member-join,user:deploy,query`. Serf may crash if a stream is
   * stopped, or its connection closed, during a burst of events, so keep one open while Serf runs.
   */
  stream: (types: string, signal?: AbortSignal) => SerfStream<SerfEvent>
  /** Serf's log: up to 512 old lines, then new ones. One monitor per connection. */
  monitor: (level: SerfLogLevel, signal?: AbortSignal) => SerfStream<string>
  /** Keys are base64. If a member fails, the error's `facts` are the `SerfKeyReply` without its keys. */
  installKey: (key: string) => Promise<SerfKeyReply>
  useKey: (key: string) => Promise<SerfKeyReply>
  removeKey: (key: string) => Promise<SerfKeyReply>
  listKeys: () => Promise<SerfKeyReply>
  /** Resolves when the connection has closed: with the reason, or with undefined if we closed it. */
  closed: Promise<SerfError | undefined>
  /** Fails pending requests with `closed`. Streams end without an error. */
  close: () => void
  [Symbol.dispose]: () => void
}

// Serf's own query timeout grows with the cluster: 24 s for a thousand members on the wan profile.
const SERF_QUERY_TIMEOUT_MS = 60_000

/** Connects, handshakes and authenticates, each within `timeoutMs`. Rejects with SerfError. */
export const connectSerf = async ({
  host = '127.0.0.1',
  port,
  authKey = '',
  timeoutMs = 2000,
  signal,
}: SerfConnectOptions): Promise<SerfConnection> => {
  const { channel, closed, close } = await openConnection({ host, port, timeoutMs, signal })
  const send = <Request, Response>(command: SerfCommand<Request, Response>, request: Request) =>
    call(channel, command, request)

  try {
    await send(handshake, { version: 1 })
    // Even without a key, so that an agent that requires one fails here and not at the first command.
    await send(auth, { authKey })
  } catch (error) {
    close()
    const isKeyMissing = (error as SerfError).code === 'auth' && !authKey
    const detail = isKeyMissing ? ': it requires an auth key, but none was given' : ''
    throw toConnectError(error as SerfError, `connect to serf at ${host}:${port}${detail}`)
  }

  return {
    members: () => send(members, undefined),
    membersFiltered: (filter) => send(membersFiltered, filter),
    join: (addrs, { replay = false, timeoutMs: ms = timeoutMs + joinTimeoutMs(addrs) } = {}) =>
      call(channel, join, { addrs, replay }, ms),
    leave: () => send(leave, undefined),
    forceLeave: (name, { prune = false } = {}) => send(forceLeave, { name, prune }),
    event: (name, payload, { coalesce = false } = {}) => send(event, { name, payload, coalesce }),
    query: (request, signal) => {
      const endsWithinMs = timeoutMs + (request.timeoutMs || SERF_QUERY_TIMEOUT_MS)
      return subscribe(channel, query, request, { signal, endsWithinMs })
    },
    respond: (id, payload) => send(respond, { id, payload }),
    tags: (change) => send(tags, change),
    stats: () => send(stats, undefined),
    stream: (types, signal) => subscribe(channel, stream, { types }, { signal }),
    monitor: (logLevel, signal) => subscribe(channel, monitor, { logLevel }, { signal }),
    installKey: (key) => send(installKey, { key }),
    useKey: (key) => send(useKey, { key }),
    removeKey: (key) => send(removeKey, { key }),
    listKeys: () => send(listKeys, undefined),
    closed,
    close,
    [Symbol.dispose]: close,
  }
}

const toConnectError = (cause: SerfError, message: string): SerfError =>
  new SerfError(cause.code, message, { cause, retryable: cause.retryable })
