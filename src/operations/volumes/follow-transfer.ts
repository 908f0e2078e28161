// Follows a move, a promotion or an import. The hosts carry it out, so the command may be closed.

import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { pause } from '../../lib/time.ts'
import type { HandoverView, MoveView } from '../../views/custody-view.ts'
import {
  describeMove,
  formatHandover,
  isUnderWay,
  listVolumes,
  nameOfHost,
} from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { replicaName, replicaReason } from '../../views/text/replica-labels.ts'
import type { StreamingContext } from '../context.ts'

/** For a start, and for a transfer of which this host has not heard. Copying takes as long as it takes. */
const TIMEOUT_MS = 600_000
const POLL_MS = 200
const GOES_ON = {
  hint: [{ text: 'the hosts finish or undo it by themselves; see', command: 'serfnode ps' }],
}

export const followTransfer = async (
  local: HostClient,
  id: string,
  context: StreamingContext,
): Promise<void> => {
  const progress = createProgress(context.err)
  const prefix = commandPrefix(context)
  let deadline = performance.now() + TIMEOUT_MS
  try {
    for await (const view of local.watch('/v1/hosts')) {
      const handover = view.custody?.handovers.find((each) => each.id === id)
      const copying = handover ? undefined : describeCopying(view, id)
      const step = handover
        ? describeTakeover(view, handover, prefix)
        : (copying ?? 'waiting for the hosts')
      if (handover && !step) {
        progress.done()
        return context.out.line(
          `${listVolumes(handover)}: ${formatHandover(handover, view, prefix)}`,
        )
      }
      if (copying) deadline = performance.now() + TIMEOUT_MS
      if (performance.now() > deadline)
        throw new CommandError('failed', `gave up: ${step}`, GOES_ON)
      progress.update(step ?? '')
      await pause(POLL_MS, context.signal)
    }
  } finally {
    progress.done()
  }
}

const assertReachable = (view: PlacementView, hostId: string): void => {
  if (view.hosts.some(({ id, state }) => id === hostId && state !== 'gone')) return
  throw new CommandError('failed', `${nameOfHost(view, hostId)} has become unreachable`, GOES_ON)
}

const nameMove = (move: MoveView): string => move.services.join(', ') || listVolumes(move)

const describeCopying = (view: PlacementView, id: string): string | undefined => {
  const move = view.custody?.moves.find((each) => each.id === id)
  if (move?.phase === 'failed') {
    throw new CommandError('failed', `could not move ${nameMove(move)}: ${move.error}`, {
      hint: `the data stays on ${nameOfHost(view, move.from)}`,
      steps: move.steps,
    })
  }
  if (!move || !isUnderWay(move)) return undefined
  assertReachable(view, move.from)
  return `${nameMove(move)}: ${describeMove(move, view)}`
}

/** Undefined once the services run on the new data, and the old data is set aside. */
const describeTakeover = (
  view: PlacementView,
  handover: HandoverView,
  prefix: string,
): string | undefined => {
  const { from, to, services, volumes, installed, kept, error, steps } = handover
  const host = nameOfHost(view, to)
  assertReachable(view, to)
  if (!installed && error)
    throw new CommandError('failed', `${host} cannot take over: ${error}`, { ...GOES_ON, steps })
  if (!installed) return `${host} is taking over`
  const unready = view.replicas.find(
    (replica) =>
      services.includes(toServiceKey(replica.project, replica.service)) &&
      (replica.host ?? to) === to &&
      !replica.run &&
      !replica.ready &&
      replica.status?.state !== 'stopped',
  )
  if (unready?.stuck || unready?.status?.crash_loop || unready?.status?.state === 'failed') {
    throw new CommandError(
      'failed',
      `${replicaName(unready)} does not start on ${host}: ${replicaReason(unready, prefix)}`,
      {
        hint: formatHandover(handover, view, prefix),
      },
    )
  }
  if (unready) return `starting ${replicaName(unready)} on ${host}`
  const isInPlace = !error && kept.some(({ name }) => volumes.includes(name))
  return isInPlace && view.hosts.some((each) => each.id === from && isHostReachable(each))
    ? 'setting the old data aside'
    : undefined
}
