import type { ShownHosts, ShownReplica } from '../../placement/shown-hosts.ts'
import { CliError } from '../cli-error.ts'
import type { Context } from '../command.ts'
import { printable } from '../printable.ts'
import { createProgress } from '../progress.ts'
import type { Host } from './call-host.ts'
import { hostOf, replicaName, replicaReason } from './replica-table.ts'

const MOVE_MS = 600_000

const isSame = (a: ShownReplica) => (b: ShownReplica) => replicaName(a) === replicaName(b)

/** The replicas that have another host in `after`, or that begin to wait, each with its host before. */
export const movesOf = (before: ShownHosts, after: ShownHosts) =>
  after.replicas.flatMap((replica) => {
    const all = before.replicas.filter(isSame(replica))
    const stays = all.some(({ host, stuck }) => host === replica.host && (stuck || !replica.stuck))
    const isNew = all.every(({ host, stuck }) => host === undefined && stuck === undefined)
    return stays || isNew
      ? []
      : { replica, from: all[0] && all.length === 1 ? hostOf(before, all[0]) : '-' }
  })

export const printMoves = (
  before: ShownHosts,
  after: ShownHosts,
  { out }: Pick<Context, 'out'>,
): void => {
  const moves = movesOf(before, after)
  for (const { replica, from } of moves) {
    out.line(
      printable(
        `${replicaName(replica)}  ${replica.stuck ?? `${from} -> ${hostOf(after, replica)}`}`,
      ),
    )
  }
  if (moves.length === 0) out.line('no replica moves')
}

/** Gives the hosts an order, waits until the replicas have followed it, and prints where they went. */
export const followMoves = async (
  host: Host,
  path: string,
  body: object | undefined,
  context: Context,
): Promise<ShownHosts> => {
  const before = await host.hosts()
  await host.post(path, body)
  const progress = createProgress(context.err)
  const until = performance.now() + MOVE_MS
  for (let now = await host.hosts(); ; now = await host.hosts({ watch: now.index })) {
    const moved = new Set(movesOf(before, now).map(({ replica }) => replica))
    const open = now.replicas.filter(
      (one) => one.stuck === undefined && (one.moving || (moved.has(one) && !one.ready)),
    )
    const [first] = open
    const failing = open.find(
      ({ status }) => status?.state === 'failed' || (status?.restarts ?? 0) > 2,
    )
    if (first && !failing && performance.now() < until) {
      progress.say(
        printable(`moving ${open.map(replicaName).join(', ')} ${replicaReason(first)}`.trim()),
      )
      continue
    }
    progress.done()
    printMoves(before, now, context)
    const late = failing ?? first
    if (!late) return now
    throw new CliError(
      'failed',
      `${replicaName(late)} is not ready on ${hostOf(now, late)}: ${replicaReason(late)}`,
      {
        hint: 'the hosts keep trying; see: serfnode ps',
      },
    )
  }
}

export const hostPath = (name: string): string => `/v1/hosts/${encodeURIComponent(name)}`
