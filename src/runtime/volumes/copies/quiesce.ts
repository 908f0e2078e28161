// The three ways to keep the writers of volumes still while a copy is completed.

import { type Consistency, PauseOverrunError } from '../../../spec/service/standby.ts'
import { formatGoDuration } from '../../../spec/units.ts'
import { betweenHooks, type HookJournal } from './between-hooks.ts'
import { inspectWriters, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'
import { assertNoWriter } from './move-volumes.ts'
import type { OwnPauses } from './own-pauses.ts'
import { awaitEarlierGuards, startPauseGuard } from './pause-guard.ts'

/** `socket` is the engine's, as a path on its host. */
export type LocalVolumeEngine = VolumeEngine & { socket: string; pauses: OwnPauses }

export type QuiesceRequest = {
  volumes: readonly string[]
  method: Consistency
  whileStopped(work: () => Promise<void>): Promise<void>
  hookJournal?: HookJournal | undefined
  /** For a copy of one moment with others: waits before the writers are held, and while they are. */
  rendezvous?:
    | { beforeStill(): Promise<void>; whileStill(work: () => Promise<void>): Promise<void> }
    | undefined
}

/** `takenAt` is in Unix ms: the copy has all that was written before. */
type Quiesced = { takenAt: number; pauseMs: number }

/** It is `live` if files may still change. */
type Work = (mode: 'live' | 'last') => Promise<void>

export const quiesce = async (
  engine: LocalVolumeEngine,
  request: QuiesceRequest,
  complete: Work,
  signal: AbortSignal,
): Promise<Quiesced> => {
  const { volumes, method, whileStopped, rendezvous } = request
  const work: Work = (mode) => rendezvous?.whileStill(() => complete(mode)) ?? complete(mode)
  await rendezvous?.beforeStill()
  if (method.isLive) return { ...(await timed(() => work('live'))), pauseMs: 0 }
  if (method.hook) {
    const takenAt = Date.now()
    await betweenHooks(engine, { ...request, hook: method.hook }, () => work('live'), signal)
    return { takenAt, pauseMs: 0 }
  }
  if (method.consistency === 'pause') return whilePaused(engine, request, work, signal)
  return timed(() =>
    whileStopped(async () => {
      await assertNoWriter(engine, volumes)
      await work('last')
      await assertNoWriter(engine, volumes)
    }),
  )
}

const timed = async (work: () => Promise<void>): Promise<Quiesced> => {
  const [takenAt, start] = [Date.now(), performance.now()]
  await work()
  return { takenAt, pauseMs: Math.round(performance.now() - start) }
}

const whilePaused = async (
  engine: LocalVolumeEngine,
  { volumes, method }: QuiesceRequest,
  work: Work,
  signal: AbortSignal,
): Promise<Quiesced> => {
  const { docker, pauses } = engine
  await awaitEarlierGuards(engine, volumes, signal)
  const before = await inspectWriters(docker, volumes)
  const running = before.filter(({ State }) => State.Status === 'running')
  const ids = running.map(({ Id }) => Id)
  const guard = await startPauseGuard(engine, ids, method.max_pause, signal)
  const endPauses = running.map(pauses.begin)
  const assertStill = async (): Promise<void> => {
    const isStill =
      !guard.mayHaveThawed() &&
      (await inspectWriters(docker, volumes, guard.inspect)).every(
        ({ Id, State }) =>
          (ids.includes(Id) ? State.Paused : State.Status !== 'running') &&
          before.some((each) => each.Id === Id && each.State.StartedAt === State.StartedAt),
      )
    if (isStill) return
    if (!guard.isOverrun())
      throw new VolumeCopyError('a container has started or was unpaused during the copy')
    const limit = formatGoDuration(method.max_pause * 1e6)
    throw new PauseOverrunError(
      `the copy took longer than max_pause (${limit}); raise that, or choose another consistency`,
    )
  }
  try {
    return await timed(async () => {
      try {
        for (const id of ids) await docker.pauseContainer(id)
        await work('last')
        await assertStill()
      } finally {
        await guard.unpause()
      }
    })
  } finally {
    for (const end of endPauses) end()
    await guard.close()
  }
}
