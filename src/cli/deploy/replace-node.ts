import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import type { Settings } from '../../spec/types.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { findNodes } from '../engine/nodes.ts'
import type { ReportedNodeStatus } from '../node-status.ts'
import { printable } from '../output/printable.ts'
import type { Progress } from '../output/progress.ts'
import { warn } from '../output/screen.ts'
import { checkChildren } from '../run/check-children.ts'
import { formatDockerRun, type NodeRunSpec } from '../run/docker-run-line.ts'
import { explainStartFailure } from '../run/explain-failure.ts'
import { startNode } from '../run/start-node.ts'
import { waitUntilUp } from '../run/wait-until-up.ts'
import { areChildrenUp, fetchNodeStatus } from '../run/watch-children.ts'
import { backUpNode } from './backup-node.ts'
import { findDroppedOptions } from './dropped-options.ts'
import { inheritAnonymousVolumes, inheritName, inheritToken } from './inherit.ts'
import type { UndoLog } from './undo-log.ts'

const REMOVED = 'the new node was removed again'
const LONGER = `${REMOVED}; to wait longer, add: --timeout 5m`

const whatNext = (isOver: boolean): string => (isOver ? REMOVED : LONGER)

export type DeploySession = { undo: UndoLog; progress: Progress }

type Wanted = {
  node: NodeRunSpec & { name: string }
  settings: Settings
  timeoutMs: number
  /** Whether it is up only when all its children are. */
  wait?: boolean | undefined
  /** Id of the node that it replaces. */
  before?: string | undefined
}

/** Whether a node runs with all its children. */
const isWhole = async (docker: Docker, id: string, status?: ReportedNodeStatus): Promise<boolean> =>
  areChildrenUp(status) && (await inspectIfExists(docker, id))?.State.Running === true

/** Nobody should find out by an empty database that a node is not as its predecessor was. */
const differences = async (
  docker: Docker,
  { old, wasDrained }: { old: ContainerInspect; wasDrained: boolean },
  node: NodeRunSpec & { name: string },
  settings: Settings,
): Promise<string[]> => {
  const imageEnv = (await docker.inspectImage(old.Image))?.Config.Env ?? []
  const lost = findDroppedOptions({ ...old, imageEnv }, node, settings).join(', ')
  const again = 'if the new one needs them, add them and run this command again'
  const drained = `the old node was drained, and the new one is not; to drain it: serfnode drain ${node.name}`
  return [
    ...(lost === '' ? [] : [`only the old node had the options ${lost}; ${again}`]),
    ...(wasDrained ? [drained] : []),
  ]
}

/**
 * Starts a node in place of the one of before, which is removed when the new one is up, and which
 * `undo` brings back when it is not. If all children of the old one were up, those of the new one must
 * come up too.
 */
export const replaceNode = async (
  docker: Docker,
  { node, settings, timeoutMs, wait = false, before }: Wanted,
  { undo, progress }: DeploySession,
  context: Pick<CommandContext, 'err' | 'signal'>,
): Promise<{ id: string; address: string }> => {
  const { name } = node
  const status = before === undefined ? undefined : await fetchNodeStatus(docker, before)
  const needsAll = wait || (before !== undefined && (await isWhole(docker, before, status)))
  let whole = node
  let replaced: { old: ContainerInspect; wasDrained: boolean } | undefined
  let removeOld: (() => Promise<void>) | undefined
  if (before !== undefined) {
    // It can be asked only while it runs.
    const old = (await findNodes(docker)).find(({ containerId }) => containerId === before)
    whole = await inheritToken(docker, inheritName(node, { settings, old }), { settings, old })
    removeOld = await backUpNode(docker, { id: before, name }, undo)
    replaced = {
      old: await docker.inspectContainer(before),
      wasDrained: status?.phase === 'drained',
    }
    whole = inheritAnonymousVolumes(whole, replaced.old)
  }
  const { id, node: made } = await startNode(docker, whole, settings, before)
  undo.add(`node ${name}`, async () => {
    // Its children may have the data of the old ones.
    if (await inspectIfExists(docker, id)) await removeNode(docker, id, { volumes: false })
  })
  context.err.line(formatDockerRun({ ...made, name }))
  if (replaced) {
    for (const text of await differences(docker, replaced, { ...made, name }, settings)) {
      warn(context.err, printable(text))
    }
  }
  const { signal } = context
  const started = performance.now()
  const result = await waitUntilUp(docker, id, { timeoutMs, progress, signal })
  progress.done()
  if (result.type === 'interrupted') throw signal.reason
  if (result.type !== 'up') {
    const why = await explainStartFailure(docker, { id, name }, result, context)
    if (result.type === 'ended') throw why
    throw new CliError('failed', why.message, {
      hint: LONGER,
    })
  }
  const leftMs = timeoutMs - (performance.now() - started)
  const children = { timeoutMs: leftMs, isNeeded: needsAll, progress, hint: whatNext }
  await checkChildren(docker, { id, name }, children, context)
  await removeOld?.().catch((error: unknown) => {
    // The new one is up and stays; the next run finds what is left of the old one.
    warn(context.err, `the old node could not be removed: ${printable(describeError(error))}`)
  })
  return { id, address: result.address }
}
