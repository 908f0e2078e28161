import { type SshLoginOptions, withSshEngine } from '../../../connect/engine/ssh-engine.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { isSerfnodeImage } from '../../../operations/base-image/base-image.ts'
import { projectName } from '../../../operations/build/project-name.ts'
import { type DeployNodeOptions, deploy as deployNode } from '../../../operations/deploy/deploy.ts'
import { deployHost, removeDeployedHost } from '../../../operations/deploy/deploy-host.ts'
import { findDeployedNode } from '../../../operations/deploy/ensure-node.ts'
import { installDocker } from '../../../operations/deploy/install-docker.ts'
import { currentImageName, findImageToDeploy } from '../../../operations/deploy/local-image.ts'
import { nodeStopTimeoutS } from '../../../operations/run-node/stop-timeout.ts'
import { removeNode } from '../../../runtime/children/remove-node.ts'
import { argument, type CommandContext, defineCommand, listOption, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { sshLoginOptions } from '../../options/hosts.ts'

type DeployCommandOptions = DeployNodeOptions &
  SshLoginOptions & {
    deploy?: boolean
    stop?: boolean
    docker?: boolean
  }

/**
 * Without a node image of the user's, the machine becomes a host that shares this one's services.
 */
const targetsHost = async (
  { image, name, role, peer, tokenFile }: DeployCommandOptions,
  context: CommandContext,
): Promise<boolean> => {
  if ((image ?? name ?? role) !== undefined) return false
  const local = await context.docker()
  const currentImage = await currentImageName(local)
  if (currentImage === undefined && (peer ?? tokenFile) !== undefined) return true
  return (
    (currentImage === undefined || isSerfnodeImage(currentImage)) &&
    (await findHostNode(local)) !== undefined
  )
}

const stopNode = async (options: DeployCommandOptions, context: CommandContext): Promise<void> => {
  if (await targetsHost(options, context)) {
    const wasHost = await withSshEngine(options, context, ({ docker }) =>
      removeDeployedHost(docker, context),
    )
    return context.err.line(
      `${options.ip} ${wasHost ? 'is no longer a host of the cluster' : 'runs no services'}`,
    )
  }
  const image = async () => (await findImageToDeploy(await context.docker(), undefined)).name
  const name = options.name ?? projectName(options.image ?? (await image()))
  await withSshEngine(options, context, async ({ docker, host }) => {
    const node = await findDeployedNode(docker, name)
    const progress = createProgress(context.err)
    if (!node) return context.err.line(`no node ${name} on ${host.at}`)
    progress.update(`stopping ${name} on ${host.at}`)
    const timeoutS = await nodeStopTimeoutS(docker, { containerId: node.Id })
    await removeNode(docker, node.Id, { volumes: false, timeoutS })
    progress.done()
    context.err.line(`removed ${name} from ${host.at}`)
  })
}

export const deploy = defineCommand<DeployCommandOptions>({
  summary: 'copy a node image to another machine and start a node there',
  description:
    'Works over ssh and needs no registry. Copies the image and the images of its children from this Docker engine to the other machine, unless they are there already. The node joins the cluster of the nodes here, and its address is printed. If nothing has changed, a second run does nothing. Without an image, after serfnode up, this is serfnode host add. A node image can also deploy itself: docker run --rm -v /var/run/docker.sock:/var/run/docker.sock IMAGE --deploy --ip HOST',
  arguments: [
    argument(
      '[image]',
      'the image; default: the one this command runs from, or a node that shares the services of this host',
    ),
  ],
  options: [
    option('--ip <host>', 'the host, HOST[:PORT]').makeOptionMandatory(),
    ...sshLoginOptions(),
    option('--deploy', 'start the node; the default, needed only with --docker'),
    option('--stop', 'remove the node there, with its children'),
    option('--docker', 'install Docker on the host (Debian, Ubuntu)'),
    option('--peer <peer>', 'an address in this cluster, or the token of another cluster'),
    option('--token-file <path>', 'a file with the token of another cluster'),
    option('--name <name>', "the container's name; default: the image's"),
    option('--role <role>', 'the name by which other nodes find this one'),
    option('--cluster <name>', 'the name of the cluster'),
    listOption('-p, --publish <port>', 'publish a port, as in docker run (may be repeated)'),
    listOption('-e, --env <variable>', 'set a variable, NAME=VALUE or NAME (may be repeated)'),
    listOption('-v, --volume <volume>', 'mount a volume or folder of that host (may be repeated)'),
    listOption('-l, --label <label>', 'a label of the container (may be repeated)'),
    option('--network <network>', 'the network of the node'),
    option('--restart <policy>', "Docker's restart policy for the node").default('unless-stopped'),
    option('--timeout <time>', 'how long to wait until it is up')
      .argParser(parseDurationOption)
      .default(60_000, '60s'),
  ],
  examples: [
    ['serfnode deploy my_web --ip 10.0.0.5 --role web', 'start a node on that host'],
    [
      'serfnode deploy my_web --ip 10.0.0.5 --user ops --docker --deploy',
      'install Docker there first',
    ],
    ['serfnode deploy my_web --ip 10.0.0.5 --stop', 'remove the node again'],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    if (options.stop && (options.deploy || options.docker)) {
      throw new CommandError('usage', '--stop cannot be used with --deploy or --docker')
    }
    if (options.stop) return stopNode(options, context).then(() => 0)
    if (options.docker) {
      const progress = createProgress(context.err)
      await withSshEngine(options, context, ({ host }) => installDocker(host, progress, context))
      if (!options.deploy) return 0
    }
    const local = await context.docker()
    const isHost = await targetsHost(options, context)
    // A new login: the first one does not have the rights of the new group `docker` yet.
    const address = await withSshEngine(options, context, (target) =>
      isHost ? deployHost(target, options, context) : deployNode(target, local, options, context),
    )
    context.out.line(address)
    return 0
  },
})
