import type { HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { isUnderWay, nameOfHost } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import { replicaName } from '../../../views/text/replica-labels.ts'
import type { StreamingContext } from '../../context.ts'
import { takeLastCopies } from '../../volumes/copy-now.ts'
import { followTransfer } from '../../volumes/follow-transfer.ts'
import { moveService } from '../../volumes/move-service.ts'
import { serviceOf } from '../bound-to-host.ts'
import { findMoves, followMoves, hostPath, printMoves } from '../follow-moves.ts'
import { type LeavePlan, listRemaining } from './plan-leave.ts'

/** Gives a host's replicas to the others, and announces that it leaves. Only those of `stopping` may remain. */
export const handOver = async (
  local: HostClient,
  before: PlacementView,
  { moving, stopping }: Pick<LeavePlan, 'moving' | 'stopping'>,
  context: StreamingContext,
): Promise<void> => {
  const { self } = before
  const name = nameOfHost(before, self)
  const serfnode = commandPrefix(context)
  const refuse = (service: string, cause?: unknown): CommandError =>
    new CommandError(
      'conflict',
      `${service} cannot move off ${name}, so the host is drained but not removed`,
      {
        cause,
        hint: [
          `to see why: ${serfnode} explain ${service}`,
          `to keep the host: ${serfnode} host undrain ${name}`,
          `to take that service offline and keep its data: ${serfnode} down -p ${service.replace('/', ' ')}`,
        ].join('\n'),
      },
    )
  await followMoves(local, hostPath(self), { drained: true }, context, {
    ignored: before.replicas.filter(isBroken).map(replicaName),
    report: printOtherMoves(moving),
  })
  for (const id of listOpenTransfers(await local.hosts())) await followTransfer(local, id, context)
  for (const service of moving) {
    const placement = await local.hosts()
    if (!listRemaining(placement).includes(service)) continue
    await moveService({ local, placement }, { service, from: self }, context).catch(
      (cause: unknown) => {
        throw cause instanceof CommandError ? refuse(service, cause) : cause
      },
    )
  }
  const held = listRemaining(await local.hosts()).find((service) => !stopping.includes(service))
  if (held) throw refuse(held)
  const uncopied = await takeLastCopies(
    { local, placement: await local.hosts() },
    ({ from, services }) => from === self && services.some((service) => stopping.includes(service)),
    context,
  )
  if (uncopied) throw uncopied
  await local.post(hostPath(self), { leaving: true })
}

/** The drain leaves these services with their data, but they move next. */
const printOtherMoves =
  (moving: readonly string[]): typeof printMoves =>
  (before, after, context) => {
    const replicas = after.replicas.filter((replica) => !moving.includes(serviceOf(replica)))
    const others = { ...after, replicas }
    if (moving.length === 0 || findMoves(before, others).length > 0)
      printMoves(before, others, context)
  }

/** It would not become ready on another host either, as when its database has left before. */
const isBroken = ({ ready, moving, predecessor }: ReplicaView): boolean =>
  !ready && !moving && !predecessor

/** Those that a killed command has begun. */
const listOpenTransfers = ({ self, custody }: PlacementView): string[] =>
  [
    ...(custody?.moves ?? []).filter(isUnderWay),
    ...(custody?.handovers ?? []).filter(({ installed }) => !installed),
  ].flatMap(({ id, from }) => (from === self ? id : []))
