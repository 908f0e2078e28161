import type { PlacementView, ReplicaView } from '../../scheduler/placement-view.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { printable } from '../output/printable.ts'
import { createProgress } from '../output/progress.ts'
import { replicaHostName, replicaName, replicaReason } from '../output/replica-table.ts'
import type { HostClient } from './host-client.ts'

const MOVE_MS = 600_000

const isSame = (a: ReplicaView) => (b: ReplicaView) => replicaName(a) === replicaName(b)

/** The replicas that have another host in `after`, or that begin to wait, each with its host before. */
export const findMoves = (before: PlacementView, after: PlacementView) =>
  after.replicas.flatMap((replica) => {
    const all = before.replicas.filter(isSame(replica))
    const stays = all.some(({ host, stuck }) => host === replica.host && (stuck || !replica.stuck))
    const isNew = all.every(({ host, stuck }) => host === undefined && stuck === undefined)
    return stays || isNew
      ? []
      : { replica, from: all[0] && all.length === 1 ? replicaHostName(before, all[0]) : '-' }
  })

export const printMoves = (
  before: PlacementView,
  after: PlacementView,
  { out }: Pick<CommandContext, 'out'>,
): void => {
  const moves = findMoves(before, after)
  for (const { replica, from } of moves) {
    out.line(
      printable(
        `${replicaName(replica)}  ${replica.stuck ?? `${from} -> ${replicaHostName(after, replica)}`}`,
      ),
    )
  }
  if (moves.length === 0) out.line('no replica moves')
}

/** Gives the hosts an order, waits until the replicas have followed it, and prints where they went. */
export const followMoves = async (
  host: HostClient,
  path: string,
  body: object | undefined,
  context: CommandContext,
): Promise<PlacementView> => {
  const before = await host.hosts()
  await host.post(path, body)
  const progress = createProgress(context.err)
  const until = performance.now() + MOVE_MS
  for (let now = await host.hosts(); ; now = await host.hosts({ watch: now.index })) {
    const moved = new Set(findMoves(before, now).map(({ replica }) => replica))
    const open = now.replicas.filter(
      (one) => one.stuck === undefined && (one.moving || (moved.has(one) && !one.ready)),
    )
    const [first] = open
    const failing = open.find(
      ({ status }) => status?.state === 'failed' || (status?.restarts ?? 0) > 2,
    )
    if (first && !failing && performance.now() < until) {
      progress.update(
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
      `${replicaName(late)} is not ready on ${replicaHostName(now, late)}: ${replicaReason(late)}`,
      {
        hint: 'the hosts keep trying; see: serfnode ps',
      },
    )
  }
}

export const hostPath = (name: string): string => `/v1/hosts/${encodeURIComponent(name)}`
