import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import {
  formatStuck,
  replicaHostName,
  replicaName,
  replicaReason,
} from '../../views/text/replica-labels.ts'
import type { StreamingContext } from '../context.ts'
import { describeMembers } from './bound-to-host.ts'

const MOVE_TIMEOUT_MS = 600_000

const isSameReplica = (a: ReplicaView) => (b: ReplicaView) => replicaName(a) === replicaName(b)

/** The replicas that change host or become stuck between two views, each with its previous host. */
export const findMoves = (before: PlacementView, after: PlacementView) =>
  after.replicas.flatMap((replica) => {
    const previous = before.replicas.filter(isSameReplica(replica))
    const stays = previous.some(
      ({ host, stuck }) => host === replica.host && (stuck || !replica.stuck),
    )
    const isNew = previous.every(({ host, stuck }) => host === undefined && stuck === undefined)
    return stays || isNew
      ? []
      : {
          replica,
          from: previous[0] && previous.length === 1 ? replicaHostName(before, previous[0]) : '-',
        }
  })

export const printMoves = (
  before: PlacementView,
  after: PlacementView,
  context: Pick<StreamingContext, 'out' | 'engine'>,
): void => {
  const { out } = context
  const moves = findMoves(before, after)
  for (const { replica, from } of moves) {
    out.line(
      `${replicaName(replica)}  ${formatStuck(replica, commandPrefix(context)) ?? `${from} -> ${replicaHostName(after, replica)}`}`,
    )
  }
  if (moves.length === 0) out.line('no replica moves')
  const stuck = moves.flatMap(({ replica }) =>
    replica.stuck && replica.members_needed ? replica : [],
  )
  for (const line of new Set(stuck.map((member) => describeMembers(after, member)))) out.line(line)
}

/** `count` includes `replica`. It changes too often for output that cannot be rewritten. */
const describeMove = (replica: ReplicaView, count: number): string => {
  const reason = replicaReason(replica)
  const others = count > 1 ? ` and ${count - 1} more` : ''
  return `moving ${replicaName(replica)}${others}${reason && `: ${reason}`}`
}

/** A member that a drain had stopped. The next host can be drained only when it is ready again. */
const isResumed = (before: PlacementView, replica: ReplicaView): boolean =>
  replica.members_needed !== undefined &&
  before.replicas.filter(isSameReplica(replica)).some(({ stuck, status }) => stuck && !status)

type FollowOptions = {
  /** The names of replicas that need not become ready. */
  ignored?: readonly string[]
  report?: typeof printMoves
}

/** Posts an operation on hosts, waits until the replicas have moved, and prints where they went. */
export const followMoves = async (
  host: HostClient,
  path: HostPath | '/v1/rebalance',
  body: object | undefined,
  context: StreamingContext,
  { ignored = [], report = printMoves }: FollowOptions = {},
): Promise<PlacementView> => {
  const before = await host.hosts()
  await host.post(path, body)
  const progress = createProgress(context.err)
  const deadline = performance.now() + MOVE_TIMEOUT_MS
  return host.until('/v1/hosts', (current) => {
    const moved = new Set(findMoves(before, current).map(({ replica }) => replica))
    const isPending = (replica: ReplicaView): boolean =>
      replica.stuck === undefined
        ? replica.moving || ((moved.has(replica) || isResumed(before, replica)) && !replica.ready)
        : replica.moving && replica.members_needed !== undefined
    const pending = current.replicas.filter(
      (replica) => isPending(replica) && !ignored.includes(replicaName(replica)),
    )
    const [first] = pending
    const failing = pending.find(
      ({ status }) => status?.state === 'failed' || (status?.restarts ?? 0) > 2,
    )
    if (first && !failing && performance.now() < deadline) {
      progress.update(describeMove(first, progress.rewrites ? pending.length : 1))
      return undefined
    }
    progress.done()
    report(before, current, context)
    const unready = failing ?? first
    if (!unready) return current
    throw new CommandError(
      'failed',
      `${replicaName(unready)} is not ready on ${replicaHostName(current, unready)}: ${replicaReason(unready, commandPrefix(context))}`,
      {
        hint: [{ text: 'the hosts keep trying; see', command: 'serfnode ps' }],
      },
    )
  })
}

export type HostPath = `/v1/hosts/${string}`

export const hostPath = (name: string): HostPath => `/v1/hosts/${encodeURIComponent(name)}`
