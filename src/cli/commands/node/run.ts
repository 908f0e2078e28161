import { resolveEngineAddress } from '../../../connect/engine/connect.ts'
import { listNodes, primaryContainerName } from '../../../connect/nodes/nodes.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress, type Progress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { ensureSerfnodeImage, isSerfnodeImage } from '../../../operations/base-image/base-image.ts'
import { createUndoLog } from '../../../operations/deploy/undo-log.ts'
import { recoverBackup } from '../../../operations/replace-node/backup-node.ts'
import { replaceNode } from '../../../operations/replace-node/run-successor.ts'
import { checkChildren } from '../../../operations/run-node/check-children.ts'
import { assertNodeImage, checkNode } from '../../../operations/run-node/check-node.ts'
import { desiredNode, type NodeRunOptions } from '../../../operations/run-node/desired-node.ts'
import { formatDockerRun } from '../../../operations/run-node/docker-run-line.ts'
import { findEngineAccess } from '../../../operations/run-node/engine-access.ts'
import { explainStartFailure, nextStepHint } from '../../../operations/run-node/explain-failure.ts'
import { withoutLocalPaths } from '../../../operations/run-node/local-paths.ts'
import { assertRunsNodes } from '../../../operations/run-node/security-modes.ts'
import { startNode } from '../../../operations/run-node/start-node.ts'
import { waitUntilUp } from '../../../operations/run-node/wait-until-up.ts'
import { argument, defineCommand, jsonOption, listOption, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { refuseServiceAsImage } from '../../options/refuse-service.ts'

type RunCommandOptions = NodeRunOptions & {
  timeout: number
  replace?: boolean
  wait?: boolean
  json?: boolean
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
          hint: 'check the name with: docker images; or build the image with: serfnode build',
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

export const run = defineCommand<RunCommandOptions>({
  summary: 'start a node and print its address',
  description:
    "Checks the settings, then starts the node with the Docker socket mounted. Publishes the ports for gossip (7946, or the next free one), the peer channel (7947) and the proxy (7840), and the ports in the image's serfnode.yml. Prints the equivalent docker run line on stderr, and a warning if a child exits at once. For the variables of a node, see: serfnode help environment",
  arguments: [
    argument('<image>', 'an image built on serfnode'),
    argument('[yaml]', "a serfnode.yml to use in place of the image's"),
  ],
  options: [
    option('--name <name>', "the container's name"),
    option('--role <role>', 'the name by which other nodes find this one'),
    listOption(
      '--peer <peer>',
      'where to find the cluster: an address, a name or a token (may be repeated)',
    ),
    option('--cluster <name>', 'the name of the cluster'),
    listOption('-p, --publish <port>', 'publish a port, as in docker run (may be repeated)'),
    listOption('-e, --env <variable>', 'set a variable, NAME=VALUE or NAME (may be repeated)'),
    listOption('-v, --volume <volume>', 'mount a volume, as in docker run (may be repeated)'),
    listOption('-l, --label <label>', 'a label of the container (may be repeated)'),
    option('--network <network>', 'the network of the node'),
    option('--restart <policy>', "Docker's restart policy for the node").default('unless-stopped'),
    option('--privileged', 'run the node itself as a privileged container'),
    option('--timeout <time>', 'how long to wait until it is up')
      .argParser(parseDurationOption)
      .default(60_000, '60s'),
    option('--wait', 'wait until all children are up too, and fail if they are not in time'),
    option(
      '--replace',
      'replace the node with the same --name; give its other options again. If the new node does not come up in time, the old one is started again. If all children of the old node were up, those of the new one must come up too',
    ),
    jsonOption(),
  ],
  examples: [
    ['serfnode run my_db --name db --role mysql', 'the first node of a cluster'],
    ['serfnode run my_web --role web --peer db -p 8080:80', 'a second node, which joins the first'],
    ['serfnode run my_web --name web --replace', 'update a node to the new image of that name'],
    ['serfnode run serfnode ./serfnode.yml', 'without building an image: the YAML is mounted'],
  ],
  runsIn: 'anywhere',
  checkLine: refuseServiceAsImage,
  run: async (options, context) => {
    const { out, err, signal, env, cwd } = context
    const docker = await context.docker()
    const address = await resolveEngineAddress(context)
    const requested = desiredNode(options, { cwd, env })
    const engine = await docker.info()
    assertRunsNodes(engine)
    const progress = createProgress(err)
    if (isSerfnodeImage(requested.image)) await ensureSerfnodeImage(docker, context)
    const image = await requireImage(docker, requested.image, progress, signal)
    const { settings, warnings } = await checkNode(docker, requested, image.Config.Env)
    for (const warning of warnings) {
      warn(err, printable(warning))
    }
    const portable = await withoutLocalPaths(requested, options.volume ?? [], address)
    const { socketMount, ...security } = await findEngineAccess(
      docker,
      { address, engine, image: requested.image },
      signal,
    )
    const spec = { ...portable, ...security, volumes: [socketMount, ...portable.volumes] }
    const printResult = (up: { id: string; container: string; address: string }): void =>
      out.line(options.json ? JSON.stringify(up) : up.address)
    const { name: requestedName } = spec
    const isReplacing = options.replace && requestedName !== undefined
    // An interrupted replacement may have left a backup of the old node.
    if (isReplacing)
      await recoverBackup(docker, requestedName, await inspectIfExists(docker, requestedName))
    const oldNode =
      isReplacing &&
      (await listNodes(docker)).find(
        (container) => primaryContainerName(container) === requestedName,
      )
    if (oldNode) {
      const { timeout: timeoutMs, wait } = options
      const replacement = { settings, timeoutMs, wait, oldNodeId: oldNode.Id }
      const node = { ...spec, name: requestedName }
      const undo = createUndoLog(context)
      try {
        const up = await replaceNode(docker, { ...replacement, node }, { undo, progress }, context)
        printResult({ id: up.id, container: node.name, address: up.address })
        return 0
      } catch (error) {
        progress.done()
        await undo.run('this engine')
        const old = await inspectIfExists(docker, oldNode.Id)
        if (old?.State.Running) err.line(`the old node is running again: ${old.Name.slice(1)}`)
        throw error
      }
    }
    const { id, node } = await startNode(docker, spec, settings)
    const name = (await docker.inspectContainer(id)).Name.slice(1)
    err.line(formatDockerRun({ ...node, name }))
    for (const file of node.files ?? []) err.line(`with ${options.yaml} copied to /${file.name}`)

    const started = performance.now()
    const result = await waitUntilUp(docker, id, { timeoutMs: options.timeout, progress, signal })
    progress.done()
    if (result.type === 'up') {
      const requireAll = options.wait ?? false
      const up = { id, container: name, address: result.address }
      if (!requireAll) printResult(up)
      const timeoutMs = options.timeout - (performance.now() - started)
      const hint = (isOver: boolean) => nextStepHint(name, isOver)
      await checkChildren(docker, { id, name }, { timeoutMs, requireAll, progress, hint }, context)
      if (requireAll) printResult(up)
      return 0
    }
    if (result.type === 'interrupted') {
      err.line(`node ${name} is still starting; to remove it: serfnode rm ${name}`)
      return 130
    }
    throw await explainStartFailure(docker, { id, name }, result, context)
  },
})
