import { toNamesPattern } from '../../cluster/membership/changed-members.ts'
import { followSerf, type SerfMessage } from '../../cluster/membership/follow-serf.ts'
import { createReplayedLineFilter } from '../../cluster/membership/replayed-lines.ts'
import {
  connectSerf,
  type SerfConnection,
  SerfError,
  type SerfMember,
  type TagsRequest,
} from '../../drivers/serf/client.ts'
import { parseLogLines, type SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { createReplayGuard } from './replay-guard.ts'
import { hasOtherMembers, waitForRejoin } from './wait-for-rejoin.ts'

const RETRY_MS = 100
/** Between attempts while serf starts; later attempts are `RETRY_MS` apart. */
const STARTING_MS = 20
const START_TAKES_MS = 2_000
/** A serf on a busy machine may take seconds. The events that arrive while a connection is renewed are lost. */
const ANSWER_MS = 5_000

/** If a serf has joined no node by then, it may be the first of its cluster. */
const SETTLED_MS = 3_000
/** After so long a serf is not new any more, even if it has met nobody who is older. */
const NEW_MS = 60_000

/** A serf that answers nothing for this long is killed, and its supervisor starts it again. */
const HUNG_MS = 15_000
/** More queries than one connection ever receives. */
const IDS_EACH = 2 ** 32

class SerfDown extends SerfnodeError<'serf-down' | 'port-taken' | 'asker-gone'> {}

const down = () =>
  new SerfDown('serf-down', 'serf is not running at the moment', { retryable: true })

export type SerfSessionOptions = {
  port: number
  authKey: string
  /** Whether serf may have been started before this agent. */
  isAgentRestart: boolean
  /** Whether this node founded the cluster: then no event can be older than the node. */
  isFounder(): boolean
  /** When this node started, unix seconds. */
  started(): number
  newMs?: number
  /** Called before the first list is read, to give Serf the tags of this node. */
  onConnected(serf: SerfConnection): Promise<void>
  /** How many other members are alive in the catalog. */
  othersAlive(): number
  /** Joins peers at once instead of at the next round. */
  joinNow(): void
  apply(members: readonly SerfMember[]): void
  update(names: readonly string[], members: readonly SerfMember[]): void
  onMessage(message: SerfMessage): void
  /** Called for each line of Serf's log; old ones were written before this connection. */
  onLogLine(line: SerfLogLine, isOld: boolean): void
  onLost(): void
  whoListens(port: number): Promise<'serf' | 'nobody' | 'other'>
  killSerf(): Promise<void>
  /** Whether the node stops: then serf ends before the agent. */
  isLeaving?(): boolean
  log: Logger
  signal: AbortSignal
}

/**
 * Keeps this node connected to the RPC of its serf. There are four connections, since Serf handles one
 * command at a time on each: one for streams, one for commands, one for `join`, which may block for 10 s, and
 * one for `tags`, which may block for 5 s.
 */
export const createSerfSession = (options: SerfSessionOptions) => {
  let streaming: SerfConnection | undefined
  let commands: SerfConnection | undefined
  let joining: SerfConnection | undefined
  let tagging: SerfConnection | undefined
  let opened: SerfConnection[] = []
  let streams = 0
  let hasJoined = false
  let isSettled = false
  /** Joins under way by which serf takes no old events. */
  let joins = 0
  const newcomer = createReplayGuard(options)
  let ageing: NodeJS.Timeout[] = []
  const up = (serf: SerfConnection | undefined): SerfConnection => {
    if (!serf) throw down()
    return serf
  }

  const joined = (): void => {
    hasJoined = true
    isSettled = true
  }
  /** The first nodes of a cluster join no other node; they are joined by later ones. */
  const joinedByOthers = (): void => {
    if (isSettled && options.othersAlive() > 0) joined()
  }
  /** Serf numbers the queries of each connection from 1; this makes their ids unique. */
  const numbered = (message: SerfMessage): SerfMessage =>
    message.type === 'query' ? { ...message, id: streams * IDS_EACH + message.id } : message

  const once = async (): Promise<void> => {
    const { port, authKey, signal, log } = options
    const who = await options.whoListens(port)
    if (who === 'nobody') throw down()
    if (who === 'other') throw new SerfDown('port-taken', takenMessage(port))
    const open = async (): Promise<SerfConnection> => {
      const connection = await connectSerf({ port, authKey, timeoutMs: ANSWER_MS, signal })
      opened.push(connection)
      return connection
    }
    streaming = await open()
    streams++
    const serf = await open()
    const forJoins = await open()
    const forTags = await open()
    const stream = streaming
    const events = stream.stream('*', signal)
    const isOld = createReplayedLineFilter(Date.now())
    await events.ready
    // Only now, since this node would not hear an event that it raised before the stream was ready.
    commands = serf
    joining = forJoins
    tagging = forTags
    // Only the serf of a former agent can be taken as joined because it knows others: a new serf may just
    // have been joined by them.
    const isFirst = streams === 1
    const hasMet = isFirst && options.isAgentRestart && hasOtherMembers(await serf.members())
    if (hasMet || (isFirst && options.isFounder())) {
      newcomer.end()
      joined()
    }
    const { newMs = NEW_MS } = options
    const settle = () => {
      isSettled = true
    }
    ageing = [
      setTimeout(settle, Math.min(newMs, SETTLED_MS)).unref(),
      setTimeout(newcomer.end, newMs).unref(),
    ]
    const prepare = async (): Promise<void> => {
      await options.onConnected(serf)
      await waitForRejoin(serf, options)
      log.info({}, 'serf is up')
    }
    const prepared = prepare()
    // Events and queries are handled during the preparation: a node that sees our tags may ask at once,
    // and old events that others send to a serf before it has joined must not seem to come later.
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
        joinedByOthers()
      },
      update: (names, members) => {
        options.update(names, members)
        joinedByOthers()
      },
      onMessage: (message) => options.onMessage(numbered(message)),
      onLogLine: (line) => options.onLogLine(line, isOld(line)),
      signal,
    })
    await Promise.allSettled([prepared, following])
    await following
  }

  // Serf joins one after the other, and the time-out of a join must not run while it waits for its turn.
  const takeTurn = createSerialQueue()
  const joinNow = async (addresses: string[]): Promise<number> => {
    const serf = up(joining)
    const replay = (await newcomer.mayReplay(serf, addresses)) && hasJoined
    joins += replay ? 0 : 1
    try {
      const answered = await serf.join(addresses, { replay, timeoutMs: 15_000 })
      joined()
      if (!replay) await newcomer.joined(serf, addresses)
      if (newcomer.isNew()) void meetOlder()
      return answered
    } finally {
      joins -= replay ? 0 : 1
    }
  }
  /** Has Serf leave out the events of before; whether there is anybody who may bring them. */
  const meetOlder = async (): Promise<boolean> => {
    const older = newcomer.isNew() && commands ? await newcomer.older(commands) : []
    if (older.length === 0) return false
    takeTurn(async () => void (newcomer.isNew() && (await joinNow(older)))).catch(() => {
      // The next join, or the next event, tries again.
    })
    return true
  }

  return {
    /** The connection for commands. Throws SerfDown. */
    commands: () => up(commands),
    /** Changes this node's tags; resolves when Serf has gossiped them. Rejects with SerfDown or SerfError. */
    tags: async (change: TagsRequest): Promise<void> => up(tagging).tags(change),
    /**
     * Runs `act` with a connection of its own, for commands that take long or must not wait for joins.
     * Rejects with SerfDown, or as `act` does.
     */
    apart: async <T>(act: (serf: SerfConnection) => Promise<T>): Promise<T> => {
      up(commands)
      const { port, authKey, signal } = options
      using serf = await connectSerf({ port, authKey, signal })
      return await act(serf)
    },
    /** Answers a query. Serf takes the answer only on the connection that brought the query. */
    respond: async (id: number, payload: Uint8Array): Promise<void> => {
      if (Math.floor(id / IDS_EACH) !== streams) {
        throw new SerfDown('asker-gone', 'the connection that brought the query has ended')
      }
      await up(streaming).respond(id % IDS_EACH, payload)
    },
    /**
     * Joins these addresses. A new serf ignores the old events of the nodes that it joins. Later joins
     * accept them, since Serf would otherwise drop events that are still on their way to this node.
     */
    join: (addresses: string[]): Promise<number> => takeTurn(() => joinNow(addresses)),
    /**
     * Whether events that arrive are new. Before this serf has joined a cluster, nodes that join it may
     * send it old events; while it joins, serf itself drops those.
     */
    isSettled: (ltime = Number.POSITIVE_INFINITY): boolean =>
      (isSettled || joins > 0) && ltime >= newcomer.since(),
    /** Whether an event may be older than this node, although serf has joined; undefined: certainly not. */
    mayReplayOldEvents: (): Promise<boolean> | undefined =>
      newcomer.isNew() && joins === 0 ? meetOlder() : undefined,
    run: async (): Promise<void> => {
      const { signal, log } = options
      let said = ''
      let answered = performance.now()
      let downSince = performance.now()
      while (!signal.aborted) {
        let retryMs = RETRY_MS
        try {
          await once()
        } catch (error) {
          if (signal.aborted) return
          const wasUp = commands !== undefined
          if (wasUp) downSince = performance.now()
          const isStarting = performance.now() - downSince < START_TAKES_MS
          if (isStarting && isCode(error, 'serf-down')) retryMs = STARTING_MS
          const text = describeError(error)
          const isHung = error instanceof SerfError && error.code === 'timeout'
          if (wasUp || !isHung) answered = performance.now()
          // A serf that is only starting is not worth a warning.
          const isNew =
            text !== said && !options.isLeaving?.() && (wasUp || !isCode(error, 'serf-down'))
          if (isNew) log.warn({ error: text }, 'serf does not answer, trying again')
          if (wasUp || isNew) said = wasUp ? '' : text
          if (isHung && performance.now() - answered > HUNG_MS) {
            log.error({}, 'serf hangs: restarting it')
            await options
              .killSerf()
              .catch((failure) => log.error({ error: `${failure}` }, 'end serf'))
            answered = performance.now()
          }
        } finally {
          for (const timer of ageing) clearTimeout(timer)
          hasJoined = false
          isSettled = false
          newcomer.begin()
          if (commands) options.onLost()
          for (const connection of opened) connection.close()
          opened = []
          streaming = undefined
          commands = undefined
          joining = undefined
          tagging = undefined
        }
        await pause(retryMs, signal)
      }
    },
  }
}

export type SerfSession = ReturnType<typeof createSerfSession>

const isCode = (error: unknown, code: string): boolean =>
  error instanceof SerfnodeError && error.code === code

const takenMessage = (port: number): string =>
  `port ${port} on loopback is used by another program, probably in a child, so serf cannot use it: free the port, or set another RPC_PORT`
