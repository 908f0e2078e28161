import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import { listNodes } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { Settings } from '../../spec/types.ts'
import { ensureSerfnodeImage, isSerfnodeImage } from '../base-image/base-image.ts'
import type { OperationContext } from '../context.ts'
import { findNamed } from '../replace-node/leftovers.ts'
import { withRecoveredNode } from '../replace-node/recover-node.ts'
import { runSuccessor } from '../replace-node/run-successor.ts'
import { createNodeSession, type NodeSession } from '../replace-node/session.ts'
import { checkChildren } from './check-children.ts'
import { assertNodeImage, checkNode } from './check-node.ts'
import { desiredNode, type NodeRunOptions } from './desired-node.ts'
import { formatDockerRun, type NodeRunSpec } from './docker-run-line.ts'
import { findEngineAccess } from './engine-access.ts'
import { explainStartFailure, nextStepHint, withRemovalHint } from './explain-failure.ts'
import { withoutLocalPaths } from './local-paths.ts'
import { assertRunsNodes } from './security-modes.ts'
import { startNode } from './start-node.ts'
import { waitUntilUp } from './wait-until-up.ts'

export type LaunchOptions = NodeRunOptions & { timeout: number; replace?: boolean; wait?: boolean }

/** `address` is its `ip:port`. */
type LaunchedNode = { id: string; container: string; address: string }

type PreparedNode = { spec: NodeRunSpec; settings: Settings }

/**
 * Starts or replaces a node on this engine. `onUp` gets it as early as the options allow, which may
 * be before its children are checked. Resolves to false if Ctrl-C has left a new node starting.
 */
export const launchNode = async (
  options: LaunchOptions,
  context: OperationContext,
  onUp: (node: LaunchedNode) => void,
): Promise<boolean> => {
  const session = createNodeSession(await context.docker(), options.timeout, context)
  const prepared = await prepareNode(options, session, context)
  const successor = options.replace && (await replaceExisting(prepared, options, session))
  if (!successor) return startNew(prepared, options, session, onUp)
  onUp(successor)
  return true
}

const prepareNode = async (
  options: NodeRunOptions,
  { docker, progress }: NodeSession,
  context: OperationContext,
): Promise<PreparedNode> => {
  const { err, signal, env, cwd } = context
  const address = await resolveEngineAddress(context)
  const requested = desiredNode(options, { cwd, env })
  const engine = await docker.info()
  assertRunsNodes(engine)
  if (isSerfnodeImage(requested.image)) await ensureSerfnodeImage(docker, context)
  const image = await requireImage(docker, requested.image, progress, signal)
  const { settings, warnings } = await checkNode(docker, requested, image.Config.Env)
  for (const warning of warnings) {
    warn(err, warning)
  }
  const portable = await withoutLocalPaths(requested, options.volume ?? [], address)
  const { socketMount, ...security } = await findEngineAccess(
    docker,
    { address, engine, image: requested.image },
    signal,
  )
  const spec = { ...portable, ...security, volumes: [socketMount, ...portable.volumes] }
  return { spec, settings }
}

/** Undefined if there is no node of that name. */
const replaceExisting = async (
  { spec, settings }: PreparedNode,
  { name, wait }: Pick<LaunchOptions, 'name' | 'wait'>,
  session: NodeSession,
): Promise<LaunchedNode | undefined> => {
  if (name === undefined) return undefined
  const node = { ...spec, name }
  return withRecoveredNode(node, session, async () => {
    const existing = findNamed(await listNodes(session.docker), name)
    if (!existing) return undefined
    const old = await session.docker.inspectContainer(existing.Id)
    const { id, address } = await runSuccessor({ node, settings, wait, old }, session)
    return { id, container: name, address }
  })
}

/** Unlike a successor, a node that is not up in time stays and keeps trying. */
const startNew = async (
  { spec, settings }: PreparedNode,
  { yaml, wait: requireAll = false }: Pick<LaunchOptions, 'yaml' | 'wait'>,
  session: NodeSession,
  onUp: (node: LaunchedNode) => void,
): Promise<boolean> => {
  const { docker, err, progress } = session
  const { id, node } = await startNode(docker, spec, settings)
  const name = (await docker.inspectContainer(id)).Name.slice(1)
  err.print(formatDockerRun({ ...node, name }))
  for (const file of node.files ?? []) err.line(`with ${yaml} copied to /${file.name}`)

  const deadline = performance.now() + session.timeoutMs
  const result = await waitUntilUp(docker, id, session)
  progress.done()
  if (result.type === 'interrupted') {
    err.line(`node ${name} is still starting; to remove it: ${commandPrefix(session)} rm ${name}`)
    return false
  }
  if (result.type !== 'up') {
    const failure = await explainStartFailure(docker, { id, name }, result, session)
    if (result.type !== 'exited') throw failure
    // It never joined, so there is nothing to keep, and its restart policy would restart it forever.
    await docker.removeContainer(id, { force: true, volumes: true })
    throw withRemovalHint(failure)
  }
  const up = { id, container: name, address: result.address }
  if (!requireAll) onUp(up)
  const timeoutMs = deadline - performance.now()
  const hint = (isOver: boolean) => nextStepHint(name, isOver)
  await checkChildren(docker, { id, name }, { timeoutMs, requireAll, progress, hint }, session)
  if (requireAll) onUp(up)
  return true
}

const requireImage = async (
  docker: Docker,
  image: string,
  progress: Progress,
  signal: AbortSignal,
) => {
  if ((await docker.inspectImage(image)) === undefined) {
    progress.update(`pulling ${image}`)
    const onProgress = ({ id, status }: { id?: string; status?: string }): void => {
      if (id === undefined || progress.rewrites) {
        progress.update([id, status].filter(Boolean).join(': '))
      }
    }
    await docker.pullImage(image, { onProgress, signal }).catch((cause: unknown) => {
      throw new CommandError('failed', `start a node from ${image}`, {
        cause,
        // `denied` means that the registry needs a login, so this hint would mislead.
        ...(!isDockerError(cause, 'denied') && {
          hint: [
            {
              text: 'check the name with: docker images; or build the image with',
              command: 'serfnode build',
            },
          ],
        }),
      })
    })
    progress.done()
  }
  const inspected = await docker.inspectImage(image)
  if (!inspected)
    throw new CommandError('failed', `start a node from ${image}: the image was removed meanwhile`)
  assertNodeImage(image, inspected)
  return inspected
}
