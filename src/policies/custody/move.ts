// A move, which the host that has the data drives. Any failure before the phase `committing` starts
// the services here again. From then on it can only be finished.

import { toAdvice } from '../../lib/errors.ts'
import { listSpecs, listUsers } from '../../scheduler/custody/data-unit.ts'
import { type DataMove, volumeNames } from '../../scheduler/custody/records.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { handoverCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { withPathsOfHost } from '../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { type CustodyContext, untilJobsEnd, untilStopped } from './custody-context.ts'
import { toFailure } from './refusals.ts'
import { withResumption } from './resumption.ts'
import type { MoveSession } from './volume-driver.ts'

const MAX_ATTEMPTS = 10
const MAX_LIVE_PASSES = 5
/** The last pass would not get noticeably shorter than this. */
const SHORT_PASS_MS = 2_000
const PROGRESS_INTERVAL_MS = 1_000

export const updateMove = (
  { edit }: CustodyContext,
  id: string,
  changes: Partial<DataMove>,
): void =>
  edit(({ moves }) => ({
    moves: moves.map((move) => (move.id === id ? { ...move, ...changes } : move)),
  }))

export const runMove = async (
  context: CustodyContext,
  view: ClusterView,
  move: DataMove,
  signal: AbortSignal,
): Promise<void> => {
  const { id, to, volumes } = move
  const specs = listSpecs(view.state, listUsers(view.state, volumes)).map((spec) =>
    withPathsOfHost(spec, to),
  )
  // The phase starts the services again, if they were stopped.
  const onInterrupted = (reason: string): void =>
    updateMove(context, id, { phase: 'copying', error: `interrupted, and resuming: ${reason}` })
  try {
    // After a power cut, only this record has the half copy deleted.
    await context.table.save()
    await withResumption(
      context,
      { to, maxAttempts: MAX_ATTEMPTS, onInterrupted, signal },
      (stop) => copyVolumes(context, move, specs, stop),
    )
    signal.throwIfAborted()
    updateMove(context, id, { phase: 'committing' })
  } catch (error) {
    const reason = signal.aborted ? signal.reason : error
    // Otherwise the node is stopping, and the next one finds the move interrupted.
    if (!context.signal.aborted)
      updateMove(context, id, { phase: 'failed', ...toFailure(toAdvice(reason)) })
  }
}

/** Resolves when the services are stopped, and the incoming volumes are complete. */
const copyVolumes = async (
  context: CustodyContext,
  { id, to, volumes }: DataMove,
  specs: readonly ServiceSpec[],
  signal: AbortSignal,
): Promise<void> => {
  const request = { id, to, volumes: volumeNames(volumes), specs }
  const session = await context.driver.openMove(request, signal)
  try {
    await copyLive(context, id, session)
    await untilJobsEnd(context, volumes, signal)
    // The old volume has all that was written before this time, and is dated by it.
    updateMove(context, id, { phase: 'stopping', at: context.table.now() })
    await context.table.save()
    await untilStopped(context, volumes, signal)
    await session.pass({ isLast: true, onProgress: () => {} })
    signal.throwIfAborted()
  } finally {
    // The services must not wait for a host that may be dead.
    void session.close()
  }
}

/** Repeats while the passes get clearly shorter. */
const copyLive = async (
  context: CustodyContext,
  id: string,
  { pass: send, totalBytes }: MoveSession,
): Promise<void> => {
  const { now } = context
  for (let pass = 1, previousMs = Number.POSITIVE_INFINITY; pass <= MAX_LIVE_PASSES; pass++) {
    const startedAt = now()
    let reportedAt = startedAt
    const onProgress = (sentBytes: number): void => {
      if (now() - reportedAt < PROGRESS_INTERVAL_MS) return
      reportedAt = now()
      updateMove(context, id, { sentBytes })
    }
    updateMove(context, id, { phase: 'copying', pass, totalBytes, sentBytes: 0, error: undefined })
    await send({ isLast: false, onProgress })
    const elapsedMs = now() - startedAt
    if (elapsedMs < SHORT_PASS_MS || elapsedMs > 0.7 * previousMs) return
    previousMs = elapsedMs
  }
}

/** The decision is on this host's disk before another can act on it. */
export const commitMove = async (
  context: CustodyContext,
  { id, volumes, generation, to, at }: DataMove,
): Promise<void> => {
  const { table, self: from } = context
  await table.save()
  updateRecord(table, handoverCodec, id, { id, volumes, generation, from, to, at, via: 'move' })
  updateMove(context, id, { phase: 'done', error: undefined })
}
