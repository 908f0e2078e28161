// Ends a pause: by this node, and through a guard if the node dies, the pause is too long, or the engine hangs.
import { pollUntil } from '../../../lib/time.ts'
import { listWriters, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'
import { hasGuard, startGuard } from './guard.ts'

const GUARD_SCRIPT = '/usr/lib/serfnode/volume/unpause-guard'
/** After this long without an answer, the node leaves the unpause to the guard, and the guard thaws. */
const PATIENCE_MS = 2_000
const EARLIER_GUARD = { timeoutMs: 30_000, intervalMs: 200 }

/** While such a guard runs, a writer that the engine reports as paused may be thawed. */
export const awaitEarlierGuards = async (
  { docker }: VolumeEngine,
  volumes: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const ids = (await listWriters(docker, volumes)).map(({ Id }) => Id)
  const haveEnded = async (): Promise<boolean> => !(await hasGuard(docker, 'unpause', ids))
  if (!(await pollUntil(haveEnded, { ...EARLIER_GUARD, signal })))
    throw new VolumeCopyError('the pause of an earlier copy is still being ended')
}

export const startPauseGuard = async (
  engine: VolumeEngine & { socket: string },
  ids: readonly string[],
  maxPauseMs: number,
  signal: AbortSignal,
) => {
  const { docker } = engine
  // The guard's own time begins later.
  const overrunAt = performance.now() + maxPauseMs
  const command = [GUARD_SCRIPT, `${maxPauseMs / 1000}`, `${PATIENCE_MS / 1000}`, ...ids]
  const binds = ['/sys/fs/cgroup:/cgroup']
  const spec = { purpose: 'unpause', command, binds }
  const guard = ids.length > 0 ? await startGuard(engine, spec, signal) : undefined
  let isLeftToGuard = false
  const leaveToGuard = (): void => {
    isLeftToGuard = true
    guard?.detach()
  }
  const awaitAnswer = <Answer>(answer: Promise<Answer>): Promise<Answer> => {
    const timer = setTimeout(leaveToGuard, PATIENCE_MS)
    return answer.finally(() => clearTimeout(timer))
  }

  return {
    isOverrun: (): boolean => performance.now() >= overrunAt,
    /** The containers may then have run, although the engine reports them as paused. */
    mayHaveThawed: (): boolean => performance.now() >= overrunAt + PATIENCE_MS,
    /** Only for the end of a pause, since it may thaw: an inspect waits for an exec that the pause has frozen. */
    inspect: (id: string) => awaitAnswer(docker.inspectContainer(id)),
    unpause: async (): Promise<void> => {
      const unpauses = ids.map((id) => docker.unpauseContainer(id))
      const results = await awaitAnswer(Promise.allSettled(unpauses))
      if (results.some(({ status }) => status === 'rejected')) leaveToGuard()
    },
    close: async (): Promise<void> => {
      if (!isLeftToGuard) await guard?.close()
    },
  }
}
