import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import type { Member } from '../catalog/member.ts'
import type { SerfQuerier } from '../membership/query-member.ts'

/** The query of a node that has joined: can the member that is asked reach it? */
export const REACHABILITY_QUERY = 'serfnode-reach'

export type ReachabilityCheckOptions = {
  /** The member name of this node. */
  self: string
  /** From where it is to be reached. */
  reach: 'engine' | 'hosts'
  catalog: {
    snapshot(): { members: readonly Member[]; stale: boolean }
    changes(signal: AbortSignal): AsyncIterable<unknown>
  }
  /** Throws when there is no connection. */
  serf(): SerfQuerier
  /** Why others do not reach this node, and undefined when they do. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  /** Waits in ms; for tests. */
  times?: { settle: number; again: number }
  random?: () => number
}

const TIMES = { settle: 1_500, again: 20_000 }
/** Asked at a time; and in all, since what several reach the others reach, too. */
const ASKED_AT_ONCE = 3
const ASKED_IN_ALL = 8

/** What came of asking: names of members. */
export type ReachabilityReplies = { reached: string[]; unreached: string[]; silent: string[] }
const NOBODY: ReachabilityReplies = { reached: [], unreached: [], silent: [] }

/**
 * What to say of it; undefined: nothing is wrong. One that is silent again is taken for one that
 * cannot reach us: its answer comes straight to the address that it was told.
 */
export const describeUnreachable = (
  { addr, port, reach }: Pick<Member, 'addr' | 'port'> & Pick<ReachabilityCheckOptions, 'reach'>,
  { unreached, silent }: Pick<ReachabilityReplies, 'unreached' | 'silent'>,
  isAgain: boolean,
): string | undefined => {
  const address = joinHostPort(addr, port)
  const advice =
    reach === 'hosts'
      ? `let TCP and UDP port ${port} through to this host, or correct SERF_IP`
      : 'publish it or set SERFNODE_REACH=hosts'
  if (unreached.length > 0) {
    return `${address} is not reachable from ${unreached.join(', ')}: ${advice}`
  }
  if (silent.length === 0 || !isAgain) return undefined
  const more = reach === 'hosts' ? '' : '; or let UDP through'
  return `${address} is not reachable from ${silent.join(', ')}, which did not answer: ${advice}${more}`
}

/** Whether a member can be asked: a live Serfnode. */
export const isLiveSerfnode = ({ status, refused, tags }: Member): boolean =>
  status === 'alive' && refused === undefined && tags['timestamp'] !== undefined

/**
 * When a node joins, some members try its advertised address over TCP, and both sides log the result.
 * Otherwise a node that cannot be reached would only be declared dead again and
 * again. Runs until the signal aborts.
 */
export const checkReachability = async (options: ReachabilityCheckOptions): Promise<void> => {
  const { self, catalog, log, signal, times = TIMES, random = Math.random } = options
  const done = new Set<string>()
  let missed: ReadonlySet<string> = new Set()
  let problem: string | undefined

  /** The members to ask now: first those that did not answer, then random ones, so that new nodes ask different members. */
  const chosen = (): Member[] =>
    catalog
      .snapshot()
      .members.filter((one) => one.id !== self && isLiveSerfnode(one) && !done.has(one.id))
      .map((one) => ({ one, at: missed.has(one.id) ? -1 : random() }))
      .sort((a, b) => a.at - b.at)
      .slice(0, ASKED_AT_ONCE)
      .map(({ one }) => one)

  const ask = async (some: readonly Member[]): Promise<ReachabilityReplies> => {
    const heard: ReachabilityReplies = { reached: [], unreached: [], silent: [] }
    const waiting = new Map(some.map(({ id, name }) => [id, name]))
    const payload = Buffer.from(JSON.stringify({ id: self }))
    const request = { name: REACHABILITY_QUERY, payload, filterNodes: [...waiting.keys()] }
    for await (const record of options.serf().query(request, signal)) {
      const name = record.type === 'response' ? waiting.get(record.from) : undefined
      if (name === undefined) continue
      waiting.delete(record.from)
      const answer = Buffer.from(record.payload).toString()
      if (answer === 'no') heard.unreached.push(name)
      else done.add(record.from)
      if (answer === 'yes') heard.reached.push(name)
      if (waiting.size === 0) break
    }
    heard.silent.push(...waiting.values())
    missed = new Set(some.flatMap(({ id }) => (done.has(id) ? [] : [id])))
    return heard
  }

  const say = (heard: ReachabilityReplies, isAgain: boolean): void => {
    const own = catalog.snapshot().members.find(({ id }) => id === self)
    if (!own) return
    const address = joinHostPort(own.addr, own.port)
    const next = describeUnreachable({ ...own, reach: options.reach }, heard, isAgain)
    const from = heard.reached.join(', ')
    if (next === undefined && from !== '') log.info({}, `${address} is reachable from ${from}`)
    if (next === problem) return
    if (next !== undefined) log.warn({}, next)
    problem = next
    options.onProblem(next)
  }

  let misses = 0
  // What was said to be wrong is asked about until it is over.
  while (!signal.aborted && (done.size < ASKED_IN_ALL || problem !== undefined)) {
    // Whoever did not reach this node is gone.
    if (chosen().length === 0) say(NOBODY, false)
    await untilSome(chosen, catalog, signal)
    // The members have to learn of this node first, and nodes that start together must not all ask at once.
    await pause(times.settle * (1 + random()), signal)
    const some = chosen()
    if (signal.aborted || some.length === 0) continue
    try {
      const heard = await ask(some)
      if (signal.aborted) return
      say(heard, misses > 0)
      misses = heard.unreached.length + heard.silent.length === 0 ? 0 : misses + 1
    } catch (error) {
      log.debug(
        { error: describeError(error) },
        'could not check whether other nodes can reach this one',
      )
    }
    if (misses > 1) await pause(times.again, signal)
  }
  await untilAborted(signal)
}

const untilSome = async (
  chosen: () => readonly unknown[],
  catalog: ReachabilityCheckOptions['catalog'],
  signal: AbortSignal,
): Promise<void> => {
  const isReady = () => !catalog.snapshot().stale && chosen().length > 0
  if (isReady()) return
  for await (const _ of catalog.changes(signal)) if (isReady()) return
}
