// The three ways to keep the writers of volumes still while a copy is completed.

import { parseReplicaId } from '../../../lib/replica-key.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import type { Consistency } from '../../../spec/service/standby.ts'
import { formatGoDuration } from '../../../spec/units.ts'
import { startAttachedHelper } from '../../attached-helper.ts'
import { readOutputTail } from '../../hooks/hook-error.ts'
import { LABEL } from '../../labels.ts'
import { listVolumeUsers, listWriters, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'
import { assertNoWriter } from './move-volumes.ts'
import type { OwnPauses } from './own-pauses.ts'

/** `socket` is the engine's, as a path on its host. */
export type LocalVolumeEngine = VolumeEngine & { socket: string; pauses: OwnPauses }

export type QuiesceRequest = {
  volumes: readonly string[]
  method: Consistency
  whileStopped(work: () => Promise<void>): Promise<void>
  /** For a copy of one moment with others: waits before the writers are held, and while they are. */
  rendezvous?:
    | { beforeStill(): Promise<void>; whileStill(work: () => Promise<void>): Promise<void> }
    | undefined
}

/** `takenAt` is in Unix ms: the copy has all that was written before. */
type Quiesced = { takenAt: number; pauseMs: number }

/** It is `live` if files may still change. */
type Work = (mode: 'live' | 'last') => Promise<void>

const HOOK_TIMEOUT_MS = 3_600_000

export const quiesce = async (
  engine: LocalVolumeEngine,
  request: QuiesceRequest,
  complete: Work,
  signal: AbortSignal,
): Promise<Quiesced> => {
  const { volumes, method, whileStopped, rendezvous } = request
  const work: Work = (mode) => rendezvous?.whileStill(() => complete(mode)) ?? complete(mode)
  await rendezvous?.beforeStill()
  if (method.hook) return betweenHooks(engine, volumes, method.hook, work, signal)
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

/** The containers that mount one of the volumes for writing, whether or not they run. */
const readWriters = async ({ docker }: VolumeEngine, volumes: readonly string[]) => {
  const users = (await listVolumeUsers(docker, volumes)).filter(({ Mounts }) =>
    Mounts.some(({ Name = '', RW }) => RW && volumes.includes(Name)),
  )
  return Promise.all(users.map(({ Id }) => docker.inspectContainer(Id)))
}

const whilePaused = async (
  engine: LocalVolumeEngine,
  { volumes, method }: QuiesceRequest,
  work: Work,
  signal: AbortSignal,
): Promise<Quiesced> => {
  const { docker, image, socket, pauses } = engine
  const before = await readWriters(engine, volumes)
  const running = before.filter(({ State }) => State.Status === 'running')
  const ids = running.map(({ Id }) => Id)
  const command = ['/usr/lib/serfnode/volume/unpause-guard', `${method.max_pause / 1000}`, ...ids]
  const guard = await startAttachedHelper(
    docker,
    { purpose: 'unpause', image, command, host: { Binds: [`${socket}:/docker.sock`] } },
    signal,
  )
  const endPauses = running.map(pauses.begin)
  const assertStill = async (): Promise<void> => {
    const isStill = (await readWriters(engine, volumes)).every(
      ({ Id, State }) =>
        (ids.includes(Id) ? State.Paused : State.Status !== 'running') &&
        before.some((each) => each.Id === Id && each.State.StartedAt === State.StartedAt),
    )
    const limit = formatGoDuration(method.max_pause * 1e6)
    if (!isStill)
      throw new VolumeCopyError(
        `a container has started meanwhile, or the copy took longer than max_pause (${limit})`,
      )
  }
  let isUnpaused = false
  try {
    await guard.output[Symbol.asyncIterator]().next()
    return await timed(async () => {
      try {
        for (const id of ids) await docker.pauseContainer(id)
        await work('last')
        await assertStill()
      } finally {
        const results = await Promise.allSettled(ids.map((id) => docker.unpauseContainer(id)))
        isUnpaused = results.every(({ status }) => status === 'fulfilled')
      }
    })
  } finally {
    for (const end of endPauses) end()
    if (isUnpaused) await guard.close()
    else guard.input.destroy()
  }
}

const betweenHooks = async (
  engine: VolumeEngine,
  volumes: readonly string[],
  hook: NonNullable<Consistency['hook']>,
  work: Work,
  signal: AbortSignal,
): Promise<Quiesced> => {
  const container = (await listVolumeUsers(engine.docker, volumes)).find(
    ({ State, Labels }) =>
      State === 'running' && parseReplicaId(Labels[LABEL.replica] ?? '').service === hook.service,
  )
  if (!container && (await listWriters(engine.docker, volumes)).length > 0)
    throw new VolumeCopyError(`${hook.service} is not running, so its hook cannot run`)
  const run = async (name: 'before' | 'after', stop?: AbortSignal): Promise<void> => {
    const [cmd, deadline] = [hook[name], deadlineSignal(HOOK_TIMEOUT_MS, stop)]
    if (!container) return assertNoWriter(engine, volumes)
    if (!cmd) return
    const { output, exitCode } = await engine.docker.execStream(container.Id, {
      cmd: [...cmd],
      signal: deadline,
    })
    const lines = await readOutputTail(output)
    if (deadline.aborted) throw new VolumeCopyError(`the hook "${name}" did not finish in time`)
    const code = await exitCode()
    if (code !== 0)
      throw new VolumeCopyError(
        `the hook "${name}" exited with code ${code}: “${lines.at(-1) ?? ''}”`,
      )
  }
  const takenAt = Date.now()
  try {
    await run('before', signal)
    await work('live')
  } finally {
    // Also after a failure, since it may release a lock.
    await run('after')
  }
  return { takenAt, pauseMs: 0 }
}
