import { type LaunchOptions, launchNode } from '../../../operations/run-node/launch-node.ts'
import { argument, defineCommand, jsonOption, listOption, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { refuseServiceAsImage } from '../../options/refuse-service.ts'

type RunCommandOptions = LaunchOptions & { json?: boolean }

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
    const isUp = await launchNode(options, context, (node) =>
      context.out.print(options.json ? JSON.stringify(node) : node.address),
    )
    return isUp ? 0 : 130
  },
})
