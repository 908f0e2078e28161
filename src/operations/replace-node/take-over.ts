import { createHostClient } from '../../connect/api/host-client.ts'
import { runsServices } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { deadlineSignal, pollUntil } from '../../lib/time.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { checkChildren } from '../run-node/check-children.ts'
import { explainStartFailure } from '../run-node/explain-failure.ts'
import { waitUntilUp } from '../run-node/wait-until-up.ts'
import type { NodeSession } from './session.ts'

const RETRY_MS = 200

export type Successor = {
  id: string
  name: string
  /** Whether it has failed unless all its children come up. */
  requiresChildren: boolean
  /** What to advise if it is not up in time. */
  timeoutHint?: string | undefined
}

/**
 * Waits until a started node does the work of the one that it replaces, and resolves to its
 * `ip:port`. Throws CommandError if it does not. `backupIds` are stopped by then, but still exist.
 */
export const takeOver = async (
  successor: Successor,
  backupIds: readonly string[],
  session: NodeSession,
): Promise<string> => {
  const { id, requiresChildren: requireAll, timeoutHint } = successor
  const { docker, progress } = session
  const deadline = performance.now() + session.timeoutMs
  const address = await requireUp(successor, session)
  const timeoutMs = deadline - performance.now()
  const hint = (hasGivenUp: boolean) => (hasGivenUp ? undefined : timeoutHint)
  if (backupIds.length > 0 && runsServices(await docker.inspectContainer(id)))
    await requireServices(successor, session)
  await checkChildren(docker, successor, { timeoutMs, requireAll, progress, hint }, session)
  return address
}

/** A failure is only reported: the node that works stays, and the next command tries again. */
export const removeBackups = async (ids: readonly string[], { docker, err }: NodeSession) => {
  for (const id of ids) {
    await removeNode(docker, id, { volumes: false }).catch((error: unknown) =>
      warn(err, `the old node could not be removed: ${describeError(error)}`),
    )
  }
}

const requireUp = async (successor: Successor, session: NodeSession): Promise<string> => {
  const { docker, progress, signal } = session
  const result = await waitUntilUp(docker, successor.id, session)
  progress.done()
  if (result.type === 'up') return result.address
  if (result.type === 'interrupted') throw signal.reason
  const failure = await explainStartFailure(docker, successor, result, session)
  if (result.type === 'exited') throw failure
  throw new CommandError('failed', failure.message, { hint: successor.timeoutHint })
}

/** Asks again after a failure, because the agent restarts when it learns of changed settings. */
const requireServices = async (successor: Successor, session: NodeSession): Promise<void> => {
  const { docker, timeoutMs } = session
  const signal = deadlineSignal(timeoutMs, session.signal)
  let cause: unknown
  const attempt = () =>
    awaitCluster(createHostClient(docker, successor.id, signal)).catch(async (error: unknown) => {
      if (!signal.aborted) cause = error
      await requireUp(successor, session)
      return undefined
    })
  if (await pollUntil(attempt, { timeoutMs, intervalMs: RETRY_MS, signal })) return
  session.signal.throwIfAborted()
  const problem = `start node ${successor.name}: it does not take over the services of its host`
  throw new CommandError('failed', problem, { cause, hint: successor.timeoutHint })
}
