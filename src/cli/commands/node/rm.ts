import { runsServices } from '../../../connect/nodes/find-host.ts'
import { findNodes, type NodeOnEngine, resolveNode } from '../../../connect/nodes/nodes.ts'
import { inspectIfExists } from '../../../drivers/docker/inspect.ts'
import { getSelfContainerId } from '../../../drivers/docker/self-container.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { HOST_NODE } from '../../../operations/hosts/host-node.ts'
import { nodeStopTimeoutS } from '../../../operations/run-node/stop-timeout.ts'
import { removeNode } from '../../../runtime/children/remove-node.ts'
import { argument, defineCommand, option } from '../../command.ts'

type RmCommandOptions = { nodes: string[]; volumes?: boolean; force?: boolean }

const HOST_STATE_NOTICE = `the services of this host keep running; to remove those of a project: serfnode down; to remove all, with their networks: serfnode leave
the volume ${HOST_NODE} remembers them and the other hosts for the next serfnode up; to forget them: docker volume rm ${HOST_NODE}`

/** The command would die with the node before anything is removed. */
const selfRemovalError = ({ container }: NodeOnEngine): CommandError =>
  new CommandError('usage', `remove ${container}: a node cannot remove itself`, {
    hint: `on its host: serfnode rm ${container}`,
  })

export const rm = defineCommand<RmCommandOptions>({
  summary: 'remove nodes with their children',
  description:
    'A running node first stops its children and leaves the cluster. Volumes stay, and the next node of the same name gets them. Named volumes are kept even with --volumes.',
  arguments: [argument('<nodes...>', 'container name, id or node name')],
  options: [
    option('-v, --volumes', 'also remove the anonymous volumes of the node and its children'),
    option(
      '-f, --force',
      'kill the node instead of stopping it; no error if there is no such node',
    ),
  ],
  examples: [
    ['serfnode rm web', 'stop and remove a node and its children'],
    ['serfnode rm -v web1 web2', 'also remove the data in their anonymous volumes'],
  ],
  runsIn: 'anywhere',
  run: async ({ nodes: names, volumes = false, force = false }, context) => {
    const docker = await context.docker()
    const nodes = await findNodes(docker, names)
    const selected = new Set<NodeOnEngine>()
    for (const name of names) {
      try {
        selected.add(resolveNode(nodes, name, { byHostName: false }))
      } catch (error) {
        const isMissing = error instanceof CommandError && error.code === 'no-node'
        if (!force || !isMissing) throw error
        context.err.line(`no node ${name} on this engine`)
      }
    }
    const selfId = context.inNode ? await getSelfContainerId(docker) : undefined
    for (const node of selected) if (node.containerId === selfId) throw selfRemovalError(node)
    const containers = await Promise.all(
      [...selected].map(({ containerId }) => inspectIfExists(docker, containerId)),
    )
    const keepsHostState = containers.some(
      (container) =>
        container &&
        runsServices(container) &&
        container.Mounts.some(({ Name }) => Name === HOST_NODE),
    )
    const progress = createProgress(context.err)
    // One at a time, since nodes may share volumes.
    for (const node of selected) {
      progress.update(`removing ${node.container}`)
      await removeNode(docker, node.containerId, {
        volumes,
        timeoutS: force ? 0 : await nodeStopTimeoutS(docker, node),
        onRemoved: (container) => {
          progress.done()
          context.out.line(container)
        },
      })
    }
    progress.done()
    if (keepsHostState) context.err.line(HOST_STATE_NOTICE)
    return 0
  },
})
