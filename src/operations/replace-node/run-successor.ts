import { findNodes } from '../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import type { Settings } from '../../spec/types.ts'
import type { ReportedNodeStatus } from '../../views/node-status.ts'
import type { OperationContext } from '../context.ts'
import type { UndoLog } from '../deploy/undo-log.ts'
import { checkChildren } from '../run-node/check-children.ts'
import { formatDockerRun, type NodeRunSpec } from '../run-node/docker-run-line.ts'
import { explainStartFailure } from '../run-node/explain-failure.ts'
import { startNode } from '../run-node/start-node.ts'
import { waitUntilUp } from '../run-node/wait-until-up.ts'
import { areChildrenUp, fetchNodeStatus } from '../run-node/watch-children.ts'
import { backUpNode } from './backup-node.ts'
import { findDroppedOptions } from './dropped-options.ts'
import { inheritAnonymousVolumes, inheritName, inheritToken } from './inherit.ts'

const REMOVED_HINT = 'the new node was removed'
const TIMEOUT_HINT = `${REMOVED_HINT}; to wait longer, add: --timeout 5m`

const failureHint = (hasGivenUp: boolean): string => (hasGivenUp ? REMOVED_HINT : TIMEOUT_HINT)

export type DeploySession = { undo: UndoLog; progress: Progress }

type NodeReplacement = {
  node: NodeRunSpec & { name: string }
  settings: Settings
  timeoutMs: number
  /** Whether to wait until all children are up. */
  wait?: boolean | undefined
  /** The container id of the node to replace. */
  oldNodeId?: string | undefined
}

/** Whether a node and all its children are running. */
const isFullyUp = async (
  docker: Docker,
  id: string,
  status?: ReportedNodeStatus,
): Promise<boolean> =>
  areChildrenUp(status) && (await inspectIfExists(docker, id))?.State.Running === true

/**
 * Warns about what the new node lacks, so that the user does not find out from an empty database.
 */
const replacementWarnings = async (
  docker: Docker,
  { old, wasDrained }: { old: ContainerInspect; wasDrained: boolean },
  node: NodeRunSpec & { name: string },
  settings: Settings,
): Promise<string[]> => {
  const imageEnv = (await docker.inspectImage(old.Image))?.Config.Env ?? []
  const dropped = findDroppedOptions({ ...old, imageEnv }, node, settings).join(', ')
  const remedy = 'if the new one needs them, add them and run this command again'
  const drained = `the old node was drained, and the new one is not; to drain it: serfnode drain ${node.name}`
  return [
    ...(dropped === '' ? [] : [`only the old node had the options ${dropped}; ${remedy}`]),
    ...(wasDrained ? [drained] : []),
  ]
}

/**
 * Starts a node in place of an old one, which is removed once the new node is up and restored by
 * `undo` otherwise. If all children of the old node were up, those of the new node must come up
 * too.
 */
export const replaceNode = async (
  docker: Docker,
  { node, settings, timeoutMs, wait = false, oldNodeId }: NodeReplacement,
  { undo, progress }: DeploySession,
  context: Pick<OperationContext, 'err' | 'signal'>,
): Promise<{ id: string; address: string }> => {
  const { name } = node
  const status = oldNodeId === undefined ? undefined : await fetchNodeStatus(docker, oldNodeId)
  const requiresChildren =
    wait || (oldNodeId !== undefined && (await isFullyUp(docker, oldNodeId, status)))
  let spec = node
  let replaced: { old: ContainerInspect; wasDrained: boolean } | undefined
  let removeOld: (() => Promise<void>) | undefined
  if (oldNodeId !== undefined) {
    // The old node can be asked for its name and token only while it is running.
    const old = (await findNodes(docker)).find(({ containerId }) => containerId === oldNodeId)
    spec = await inheritToken(docker, inheritName(node, { settings, old }), { settings, old })
    removeOld = await backUpNode(docker, { id: oldNodeId, name }, undo)
    replaced = {
      old: await docker.inspectContainer(oldNodeId),
      wasDrained: status?.phase === 'drained',
    }
    spec = inheritAnonymousVolumes(spec, replaced.old)
  }
  const { id, node: started } = await startNode(docker, spec, settings, oldNodeId)
  undo.add(`node ${name}`, async () => {
    // Keep the volumes: its children may be using the data of the old ones.
    if (await inspectIfExists(docker, id)) await removeNode(docker, id, { volumes: false })
  })
  context.err.line(formatDockerRun({ ...started, name }))
  if (replaced) {
    for (const warning of await replacementWarnings(
      docker,
      replaced,
      { ...started, name },
      settings,
    )) {
      warn(context.err, printable(warning))
    }
  }
  const { signal } = context
  const startTime = performance.now()
  const result = await waitUntilUp(docker, id, { timeoutMs, progress, signal })
  progress.done()
  if (result.type === 'interrupted') throw signal.reason
  if (result.type !== 'up') {
    const failure = await explainStartFailure(docker, { id, name }, result, context)
    if (result.type === 'exited') throw failure
    throw new CommandError('failed', failure.message, {
      hint: TIMEOUT_HINT,
    })
  }
  const remainingMs = timeoutMs - (performance.now() - startTime)
  const children = {
    timeoutMs: remainingMs,
    requireAll: requiresChildren,
    progress,
    hint: failureHint,
  }
  await checkChildren(docker, { id, name }, children, context)
  await removeOld?.().catch((error: unknown) => {
    // The new node is up, so keep it. The next run cleans up what remains of the old one.
    warn(context.err, `the old node could not be removed: ${printable(describeError(error))}`)
  })
  return { id, address: result.address }
}
