import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { removeNodes } from '../../../operations/run-node/remove-nodes.ts'
import { HOST_NODE } from '../../../runtime/labels.ts'
import { argument, defineCommand, option } from '../../command.ts'

type RmCommandOptions = { nodes: string[]; volumes?: boolean; force?: boolean }

const describeHostState = (
  serfnode: string,
): string => `the services of this host keep running; to remove those of a project: ${serfnode} down; to remove all, with their networks: ${serfnode} leave
the volume ${HOST_NODE} remembers them and the other hosts for the next up; to forget them, with the cluster's secret, on that machine: docker volume rm ${HOST_NODE}`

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
    const onRemoved = (container: string) => context.out.line(container)
    const { keepsHostState } = await removeNodes(names, { volumes, force, onRemoved }, context)
    if (keepsHostState) context.err.print(describeHostState(commandPrefix(context)))
    return 0
  },
})
