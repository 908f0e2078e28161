// The container of a job on a simulated host. The image `bad` exits with 1, any other with 0, and
// `slow` takes a minute.
import type { ReplicaReport } from '../../src/runtime/replicas/replica-report.ts'
import type { LocalContainer } from '../../src/scheduler/claims.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'

/** Without `endsAt` it has not started, or a power cut has ended it. */
export type SimulatedRun = { startedAt?: number; endsAt?: number | undefined; exitCode?: number }

export const startRun = ({ image }: ServiceSpec, now: number): SimulatedRun => ({
  startedAt: now,
  endsAt: now + (image === 'slow' ? 60_000 : 1_500),
  exitCode: image === 'bad' ? 1 : 0,
})

export const isRunning = ({ endsAt = 0 }: SimulatedRun, now: number): boolean => now < endsAt

export const toRunContainer = (
  run: SimulatedRun,
  now: number,
): Pick<LocalContainer, 'startedAt' | 'isRunning' | 'exitCode'> => ({
  startedAt: run.startedAt ?? 0,
  isRunning: isRunning(run, now),
  exitCode: run.endsAt === undefined ? 255 : (run.exitCode ?? 0),
})

export const toRunReport = (
  { version, image }: ServiceSpec,
  run: SimulatedRun,
  now: number,
): ReplicaReport => {
  const { startedAt, endsAt, exitCode = 0 } = run
  const status = {
    name: '',
    container: '',
    image,
    since: '2027-01-15T08:00:00Z',
    restarts: 0,
    warnings: [],
  }
  const report = { version, hasRun: startedAt !== undefined, isReady: false }
  if (endsAt === undefined) return { ...report, status: { ...status, state: 'waiting' } }
  if (now < endsAt) {
    return { ...report, isReady: true, serves: 'ready', status: { ...status, state: 'running' } }
  }
  const exit = { exit_code: exitCode, last_reason: `exited with code ${exitCode}` }
  const state = exitCode === 0 ? 'done' : 'failed'
  return { ...report, isReady: exitCode === 0, status: { ...status, ...exit, state } }
}
