// Each pause restarts the engine's timer for a health check, so frequent copies would keep it from ever
// running. A copy therefore runs an overdue check itself. While that fails, no pause is made, and the
// engine comes to its own verdict.
import type { ContainerInspect } from '../../../drivers/docker/container-types.ts'
import { readHealthCheck } from '../../health/health-check.ts'
import { parseEngineTime } from '../../observed-container.ts'
import { listWriters, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'

/** The engine has not run the check for an interval, or is counting its failures. `now` is in Unix ms. */
export const isCheckDue = ({ Config, State }: ContainerInspect, now: number): boolean => {
  const check = readHealthCheck(Config)
  if (!check) return false
  const { FailingStreak = 0, Log } = State.Health ?? {}
  const checkedAt = Math.max(...[State.StartedAt, Log?.at(-1)?.End ?? ''].map(parseEngineTime))
  const isOverdue = now - checkedAt > check.intervalMs
  return FailingStreak < check.retries && (FailingStreak > 0 || isOverdue)
}

const inspectRunningWriters = async ({ docker }: VolumeEngine, volumes: readonly string[]) => {
  const running = (await listWriters(docker, volumes)).filter(({ State }) => State === 'running')
  return Promise.all(running.map(({ Id }) => docker.inspectContainer(Id)))
}

const passesCheck = async (
  { docker }: VolumeEngine,
  { Id, Config }: ContainerInspect,
  signal: AbortSignal,
): Promise<boolean> => {
  const check = readHealthCheck(Config)
  if (!check) return false
  const { cmd, timeoutMs } = check
  return docker.exec(Id, { cmd, timeoutMs, signal }).then(
    ({ exitCode }) => exitCode === 0,
    // The engine counts a timeout as a failure too.
    () => false,
  )
}

export const runSuspendedChecks = async (
  engine: VolumeEngine,
  volumes: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  for (const writer of await inspectRunningWriters(engine, volumes)) {
    if (isCheckDue(writer, Date.now()) && !(await passesCheck(engine, writer, signal)))
      throw new VolumeCopyError(
        `${writer.Name.slice(1)} fails its health check, and its data may be broken`,
      )
  }
}

/** Whether some writer has a health check, and all that have one pass it now. */
export const areWritersHealthy = async (
  engine: VolumeEngine,
  volumes: readonly string[],
  signal: AbortSignal,
): Promise<boolean> => {
  const writers = await inspectRunningWriters(engine, volumes)
  const checked = writers.filter(({ Config }) => readHealthCheck(Config))
  const results = await Promise.all(checked.map((each) => passesCheck(engine, each, signal)))
  return results.length > 0 && results.every(Boolean)
}
