// To the API and to handlers, the replicas of a host are its children.
import type { ProjectsApi } from '../api/server/projects-api.ts'
import { pollUntil } from '../lib/time.ts'
import { ChildControlError, type ChildRequest } from '../runtime/children/child-control.ts'
import { judgeRestart, judgeStart } from '../runtime/replicas/start-verdict.ts'

const START_WAIT = { timeoutMs: 60_000, intervalMs: 200 }

/**
 * Makes the request that a command would. Resolves to false if only the engine can do it: for a
 * container that belongs to no service, or to repeat the run of a job.
 */
export const controlChild = async (
  projects: Pick<ProjectsApi, 'hosts' | 'controlReplicas'>,
  { child, action, isRunning, readRunStart }: ChildRequest,
  signal: AbortSignal,
  now: () => number,
): Promise<boolean> => {
  const findReplica = async () => {
    const { self, replicas } = await projects.hosts({})
    return replicas.find(({ host, status }) => host === self && status?.name === child)
  }
  const replica = await findReplica()
  const isStart = action !== 'stop' && !isRunning
  if (!replica || (isStart && replica.run && replica.run.state !== 'pending')) return false
  const { project, service, number, status } = replica
  await projects.controlReplicas(project, {
    action: action === 'stop' ? 'shutdown' : action,
    replicas: [{ service, number }],
  })
  const restartedAt = action === 'restart' && isRunning ? await readRunStart?.() : undefined
  if (!isStart && restartedAt === undefined) return true
  const judge = async () => {
    const current = (await findReplica())?.status
    return restartedAt === undefined
      ? judgeStart(current, status)
      : (judgeRestart(current, restartedAt) ?? true)
  }
  const verdict = await pollUntil(judge, { ...START_WAIT, signal, now })
  if (verdict === true) return true
  if (verdict) throw new ChildControlError('conflict', `${child} ${verdict}`)
  throw new ChildControlError('conflict', `${child} has not started yet`, {
    steps: [{ text: 'see what it waits for with', command: 'serfnode ps' }],
  })
}
