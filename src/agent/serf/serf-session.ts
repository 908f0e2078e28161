import { toNamesPattern } from '../../cluster/membership/changed-members.ts'
import { followSerf, type SerfUserMessage } from '../../cluster/membership/follow-serf.ts'
import { createReplayedLineFilter } from '../../cluster/membership/replayed-lines.ts'
import {
  connectSerf,
  type SerfConnection,
  type SerfMember,
  type TagsRequest,
} from '../../drivers/serf/client.ts'
import { parseLogLines, type SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { pollUntil } from '../../lib/time.ts'
import { keepConnected, type ReconnectOptions } from './reconnect.ts'
import { createReplayGuard } from './replay-guard.ts'

/** Generous, because Serf can be slow on a busy machine and a reconnect loses events. */
const RPC_TIMEOUT_MS = 5_000

/** A Serf that has joined no node by then may be the first of its cluster. */
const SETTLED_MS = 3_000
/** After this long a Serf no longer counts as new, even if it has met no older member. */
const NEW_MS = 60_000

/** More queries than one connection ever receives. */
const IDS_PER_CONNECTION = 2 ** 32

class SerfDown extends SerfnodeError<'serf-down' | 'port-taken' | 'asker-gone'> {}

/** How long a restarted Serf may take to rejoin before its short member list is believed. */
const REJOIN_TIMEOUT_MS = 5_000
const RETRY_MS = 100

const notRunningError = () =>
  new SerfDown('serf-down', 'serf is not running at the moment', { retryable: true })

export type SerfSessionOptions = ReconnectOptions & {
  port: number
  authKey: string
  /** Whether serf may have been started before this agent. */
  isAgentRestart: boolean
  /** Whether this node founded the cluster, in which case no event can predate it. */
  isFounder(): boolean
  /** The start time of this node in unix seconds. */
  started(): number
  newMs?: number
  /** Called before the first member list is read, to send this node's tags. */
  onConnected(serf: SerfConnection): Promise<void>
  /** The number of other live members in the catalog. */
  othersAlive(): number
  /** Joins peers at once instead of at the next round. */
  joinNow(): void
  apply(members: readonly SerfMember[]): void
  update(names: readonly string[], members: readonly SerfMember[]): void
  onMessage(message: SerfUserMessage): void
  /** Receives each line of Serf's log. `isOld` marks lines from before this connection. */
  onLogLine(line: SerfLogLine, isOld: boolean): void
  onLost(): void
  identifyListener(port: number): Promise<'serf' | 'nobody' | 'other'>
}

/**
 * Keeps the agent connected to Serf's RPC. Serf handles one command at a time per connection, so
 * there are four: for streams, for commands, for `join` (which may block for 10 s) and for `tags`
 * (which may block for 5 s).
 */
export const createSerfSession = (options: SerfSessionOptions) => {
  let streaming: SerfConnection | undefined
  let commands: SerfConnection | undefined
  let joining: SerfConnection | undefined
  let tagging: SerfConnection | undefined
  let opened: SerfConnection[] = []
  let generation = 0
  let hasJoined = false
  let isSettled = false
  const replayGuard = createReplayGuard(options)
  let timers: NodeJS.Timeout[] = []
  const requireUp = (serf: SerfConnection | undefined): SerfConnection => {
    if (!serf) throw notRunningError()
    return serf
  }

  const markJoined = (): void => {
    hasJoined = true
    isSettled = true
  }
  /** The first nodes of a cluster never join another node: later ones join them. */
  const checkJoinedByOthers = (): void => {
    if (isSettled && options.othersAlive() > 0) markJoined()
  }
  /** Serf numbers the queries of each connection from 1. This makes their ids unique. */
  const withUniqueId = (message: SerfUserMessage): SerfUserMessage =>
    message.type === 'query'
      ? { ...message, id: generation * IDS_PER_CONNECTION + message.id }
      : message

  const runConnection = async (): Promise<void> => {
    const { port, authKey, signal, log } = options
    const listener = await options.identifyListener(port)
    if (listener === 'nobody') throw notRunningError()
    if (listener === 'other') throw new SerfDown('port-taken', describeTakenPort(port))
    const open = async (): Promise<SerfConnection> => {
      const connection = await connectSerf({ port, authKey, timeoutMs: RPC_TIMEOUT_MS, signal })
      opened.push(connection)
      return connection
    }
    streaming = await open()
    generation++
    const serf = await open()
    const forJoins = await open()
    const forTags = await open()
    const stream = streaming
    const events = stream.stream('*', signal)
    const isOld = createReplayedLineFilter(Date.now())
    await events.ready
    // Only now, because this node would miss an event that it emitted before the stream was ready.
    commands = serf
    joining = forJoins
    tagging = forTags
    // Knowing other members proves a completed join only for the previous agent's Serf. A new Serf
    // may just have been joined by them.
    const isFirst = generation === 1
    const wasJoined = isFirst && options.isAgentRestart && hasOtherMembers(await serf.members())
    if (wasJoined || (isFirst && options.isFounder())) {
      replayGuard.end()
      markJoined()
    }
    const { newMs = NEW_MS } = options
    const settle = () => {
      isSettled = true
    }
    timers = [
      setTimeout(settle, Math.min(newMs, SETTLED_MS)).unref(),
      setTimeout(replayGuard.end, newMs).unref(),
    ]
    const prepare = async (): Promise<void> => {
      await options.onConnected(serf)
      await waitForRejoin(serf, options)
      log.info({}, 'serf is up')
    }
    const prepared = prepare()
    // Handle events and queries during the preparation. A node that sees our tags may query at once,
    // and old events that arrive before the join must not appear to have come after it.
    const following = followSerf({
      prepared,
      serf: {
        members: () => serf.members(),
        membersNamed: (names) => serf.membersFiltered({ name: toNamesPattern(names) }),
        events: () => events,
        logLines: (until) => parseLogLines(stream.monitor('INFO', until)),
      },
      apply: (members) => {
        options.apply(members)
        checkJoinedByOthers()
      },
      update: (names, members) => {
        options.update(names, members)
        checkJoinedByOthers()
      },
      onMessage: (message) => options.onMessage(withUniqueId(message)),
      onLogLine: (line) => options.onLogLine(line, isOld(line)),
      signal,
    })
    await Promise.allSettled([prepared, following])
    await following
  }

  const close = (): void => {
    for (const timer of timers) clearTimeout(timer)
    hasJoined = false
    isSettled = false
    replayGuard.begin()
    if (commands) options.onLost()
    for (const connection of opened) connection.close()
    opened = []
    streaming = undefined
    commands = undefined
    joining = undefined
    tagging = undefined
  }

  // Serf runs joins one at a time, and a join's timeout must not run while it is queued.
  const serializeJoin = createSerialQueue()
  const join = async (addresses: string[]): Promise<number> => {
    const serf = requireUp(joining)
    const replay = (await replayGuard.mayReplay(serf, addresses)) && hasJoined
    const send = async (): Promise<number> => {
      const count = await serf.join(addresses, { replay, timeoutMs: 15_000 })
      markJoined()
      return count
    }
    const joinedCount = await (replay ? send() : replayGuard.suppress(serf, addresses, send))
    if (replayGuard.isNew()) void joinOlderMembers()
    return joinedCount
  }
  /** Joins older members so that Serf suppresses old events. Returns whether there are any. */
  const joinOlderMembers = async (): Promise<boolean> => {
    const older = replayGuard.isNew() && commands ? await replayGuard.older(commands) : []
    if (older.length === 0) return false
    serializeJoin(async () => void (replayGuard.isNew() && (await join(older)))).catch(() => {
      // The next join or event tries again.
    })
    return true
  }

  return {
    /** The connection for commands. Throws SerfDown. */
    commands: () => requireUp(commands),
    /** Changes this node's tags and resolves when they are gossiped. Rejects with SerfDown or SerfError. */
    tags: async (change: TagsRequest): Promise<void> => requireUp(tagging).tags(change),
    /**
     * Runs `action` on a dedicated connection, for commands that are slow or must not wait for joins.
     * Rejects with SerfDown or with the error of `action`.
     */
    withConnection: async <T>(action: (serf: SerfConnection) => Promise<T>): Promise<T> => {
      requireUp(commands)
      const { port, authKey, signal } = options
      using serf = await connectSerf({ port, authKey, signal })
      return await action(serf)
    },
    /** Answers a query. Serf accepts the answer only on the connection that delivered the query. */
    respond: async (id: number, payload: Uint8Array): Promise<void> => {
      if (Math.floor(id / IDS_PER_CONNECTION) !== generation) {
        throw new SerfDown('asker-gone', 'the connection that delivered the query has closed')
      }
      await requireUp(streaming).respond(id % IDS_PER_CONNECTION, payload)
    },
    /**
     * Joins these addresses. A new Serf ignores the old events of the nodes that it joins. Later joins
     * accept them, because Serf would otherwise drop events that are still on their way to this node.
     */
    join: (addresses: string[]): Promise<number> => serializeJoin(() => join(addresses)),
    /**
     * Whether arriving events are new. Until this Serf has joined a cluster, nodes that join it may
     * replay old events to it. During its own join, Serf drops those itself.
     */
    isSettled: (ltime = Number.POSITIVE_INFINITY): boolean =>
      (isSettled || replayGuard.isSuppressing()) && ltime >= replayGuard.since(),
    /** Whether an event may predate this node even though Serf has joined. Undefined: certainly not. */
    mayReplayOldEvents: (ltime = Number.POSITIVE_INFINITY): Promise<boolean> | undefined => {
      if (!replayGuard.isNew() || !commands) return undefined
      return replayGuard.hasEscapedSuppression(commands, ltime) ?? joinOlderMembers()
    },
    run: () =>
      keepConnected({ run: runConnection, isUp: () => commands !== undefined, close }, options),
  }
}

export type SerfSession = ReturnType<typeof createSerfSession>

const describeTakenPort = (port: number): string =>
  `port ${port} on loopback is used by another program, probably in a child, so serf cannot use it: free the port, or set another RPC_PORT`

const hasOtherMembers = (members: readonly SerfMember[]): boolean =>
  members.filter(({ status }) => status === 'alive').length > 1

/** Waits until a restarted Serf knows other members again, so that names do not briefly disappear. */
const waitForRejoin = async (
  serf: Pick<SerfConnection, 'members'>,
  options: { othersAlive(): number; joinNow(): void; signal: AbortSignal },
): Promise<void> => {
  const { othersAlive, joinNow, signal } = options
  if (othersAlive() === 0) return
  const hasRejoined = async (): Promise<boolean> => {
    joinNow()
    return hasOtherMembers(await serf.members())
  }
  await pollUntil(hasRejoined, { timeoutMs: REJOIN_TIMEOUT_MS, intervalMs: RETRY_MS, signal })
}
