import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import type { Member } from '../catalog/member.ts'
import type { SerfQuerier } from '../membership/query-member.ts'
import type { BlameOverload } from './overload-advice.ts'

/** The query with which a node that has joined asks members whether they can reach it. */
export const REACHABILITY_QUERY = 'serfnode-reach'

type ReachabilityCheckOptions = {
  /** The member name of this node. */
  self: string
  /** From where this node should be reachable. */
  reach: 'engine' | 'hosts'
  catalog: {
    snapshot(): { members: readonly Member[]; stale: boolean }
    changes(signal: AbortSignal): AsyncIterable<unknown>
  }
  blameOverload: BlameOverload
  /** Throws when there is no connection. */
  serf(): SerfQuerier
  /** Called with the reason why others cannot reach this node, or undefined once they can. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  /** Delays in ms, for tests. */
  times?: { settle: number; again: number }
  random?: () => number
}

const DEFAULT_DELAYS = { settle: 1_500, again: 20_000 }
const BATCH_SIZE = 3
/** If this many members can reach the node, the others are assumed to reach it too. */
const SAMPLE_SIZE = 8

/** The names of the queried members, by their reply. */
type ReachabilityReplies = { reached: string[]; unreached: string[]; silent: string[] }
const NO_REPLIES: ReachabilityReplies = { reached: [], unreached: [], silent: [] }

type CheckedNode = Pick<Member, 'addr' | 'port'> &
  Pick<ReachabilityCheckOptions, 'reach'> & {
    /** Whether all members that cannot reach it are on its own host. */
    failsOnlyLocally?: boolean
  }

const advise = ({ port, reach, failsOnlyLocally }: CheckedNode): string => {
  if (reach !== 'hosts') return 'publish it or set SERFNODE_REACH=hosts'
  // Docker forwards a port only for other machines. Its own containers pass the chain INPUT.
  return failsOnlyLocally
    ? `on the same host, its firewall (such as ufw) must accept TCP and UDP port ${port} from Docker's bridges; open it there, or correct SERF_IP`
    : `open TCP and UDP port ${port} to this host, or correct SERF_IP`
}

/**
 * Describes the problem, if any. A member that is silent twice counts as unable to reach this node,
 * because Serf sends the reply directly to the advertised address. Unlike a failed connection, that
 * silence may also be due to an `overloaded` host.
 */
export const describeUnreachable = (
  node: CheckedNode,
  { unreached, silent }: Pick<ReachabilityReplies, 'unreached' | 'silent'>,
  isRetry: boolean,
  overloaded?: string,
): string | undefined => {
  const [address, hint] = [joinHostPort(node.addr, node.port), advise(node)]
  if (unreached.length > 0) {
    return `${address} is not reachable from ${unreached.join(', ')}: ${hint}`
  }
  if (silent.length === 0 || !isRetry) return undefined
  const advice = node.reach === 'hosts' ? (overloaded ?? hint) : `${hint}; or allow UDP traffic`
  return `${address} is not reachable from ${silent.join(', ')}, which did not answer: ${advice}`
}

/** Plain Serf agents and refused members do not answer the query. */
export const isLiveSerfnode = ({ status, refused, tags }: Member): boolean =>
  status === 'alive' && refused === undefined && tags['timestamp'] !== undefined

/**
 * After this node joins, asks some members to connect to its advertised address over TCP. Both
 * sides log the result. Without this, an unreachable node would just be declared dead over and over
 * with no explanation. Runs until the signal aborts.
 */
export const checkReachability = async (options: ReachabilityCheckOptions): Promise<void> => {
  const { self, catalog, log, signal, times = DEFAULT_DELAYS, random = Math.random } = options
  const checked = new Set<string>()
  let failedLastTime: ReadonlySet<string> = new Set()
  let problem: string | undefined

  /** Picks members that failed last time first, then random ones to spread the load of new nodes. */
  const pickBatch = (): Member[] =>
    catalog
      .snapshot()
      .members.filter(
        (member) => member.id !== self && isLiveSerfnode(member) && !checked.has(member.id),
      )
      .map((member) => ({ member, rank: failedLastTime.has(member.id) ? -1 : random() }))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, BATCH_SIZE)
      .map(({ member }) => member)

  const queryBatch = async (batch: readonly Member[]): Promise<ReachabilityReplies> => {
    const replies: ReachabilityReplies = { reached: [], unreached: [], silent: [] }
    const waiting = new Map(batch.map(({ id, name }) => [id, name]))
    const payload = Buffer.from(JSON.stringify({ id: self }))
    const request = { name: REACHABILITY_QUERY, payload, filterNodes: [...waiting.keys()] }
    for await (const record of options.serf().query(request, signal)) {
      const name = record.type === 'response' ? waiting.get(record.from) : undefined
      if (name === undefined) continue
      waiting.delete(record.from)
      const answer = Buffer.from(record.payload).toString()
      if (answer === 'no') replies.unreached.push(name)
      else checked.add(record.from)
      if (answer === 'yes') replies.reached.push(name)
      if (waiting.size === 0) break
    }
    // A member that stops during the query cannot answer. One that has failed may be cut off from this node.
    for (const { id, status } of catalog.snapshot().members)
      if (status === 'leaving' || status === 'left') waiting.delete(id)
    replies.silent.push(...waiting.values())
    failedLastTime = new Set(batch.flatMap(({ id }) => (checked.has(id) ? [] : [id])))
    return replies
  }

  const report = (replies: ReachabilityReplies, isRetry: boolean, overloaded?: string): void => {
    const { members } = catalog.snapshot()
    const local = members.find(({ id }) => id === self)
    if (!local) return
    const address = joinHostPort(local.addr, local.port)
    const failsOnlyLocally = [...failedLastTime].every((failed) =>
      members.some(({ id, addr }) => id === failed && addr === local.addr),
    )
    const next = describeUnreachable(
      { ...local, reach: options.reach, failsOnlyLocally },
      replies,
      isRetry,
      overloaded,
    )
    const from = replies.reached.join(', ')
    if (next === undefined && from !== '') log.info({}, `${address} is reachable from ${from}`)
    if (next === problem) return
    if (next !== undefined) log.warn({}, next)
    problem = next
    options.onProblem(next)
  }

  let misses = 0
  // A reported problem is checked again until it is resolved.
  while (!signal.aborted && (checked.size < SAMPLE_SIZE || problem !== undefined)) {
    // The members that could not reach this node have left.
    if (pickBatch().length === 0) report(NO_REPLIES, false)
    await waitForCandidates(pickBatch, catalog, signal)
    // Members must learn of this node first, and nodes that start together must not all ask at once.
    await pause(times.settle * (1 + random()), signal)
    const batch = pickBatch()
    if (signal.aborted || batch.length === 0) continue
    try {
      const replies = await queryBatch(batch)
      const overloaded =
        replies.silent.length > 0 ? await options.blameOverload([...failedLastTime]) : undefined
      if (signal.aborted) return
      report(replies, misses > 0, overloaded)
      misses = replies.unreached.length + replies.silent.length === 0 ? 0 : misses + 1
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

const waitForCandidates = async (
  pickBatch: () => readonly unknown[],
  catalog: ReachabilityCheckOptions['catalog'],
  signal: AbortSignal,
): Promise<void> => {
  const isReady = () => !catalog.snapshot().stale && pickBatch().length > 0
  if (isReady()) return
  for await (const _ of catalog.changes(signal)) if (isReady()) return
}
