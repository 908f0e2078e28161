import type { SshLoginOptions } from '../../../connect/engine/ssh-engine.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { DeployNodeOptions } from '../../../operations/deploy/deploy.ts'
import {
  deployToMachine,
  type MachineRemoval,
  provideDocker,
  removeFromMachine,
} from '../../../operations/deploy/over-ssh.ts'
import { argument, defineCommand, listOption, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { sshLoginOptions } from '../../options/hosts.ts'

type DeployCommandOptions = DeployNodeOptions &
  SshLoginOptions & {
    deploy?: boolean
    stop?: boolean
    docker?: boolean
  }

const describeRemoval = (removal: MachineRemoval, ip: string): string => {
  if (removal.type === 'host')
    return `${ip} ${removal.wasRemoved ? 'is no longer a host of the cluster' : 'runs no services'}`
  const { name, machine, wasRemoved } = removal
  return wasRemoved ? `removed ${name} from ${machine}` : `no node ${name} on ${machine}`
}

export const deploy = defineCommand<DeployCommandOptions>({
  summary: 'copy a node image to another machine and start a node there',
  description:
    'Works over ssh and needs no registry. Copies the image and the images of its children from this Docker engine to the other machine, unless they are there already. The node joins the cluster of the nodes here, and its address is printed. If nothing has changed, a second run does nothing. On a host of Compose files, deploy without an image does the same as serfnode host add. A node image can also deploy itself: docker run --rm -v /var/run/docker.sock:/var/run/docker.sock IMAGE --deploy --ip HOST',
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
    if (options.stop) {
      context.err.line(describeRemoval(await removeFromMachine(options, context), options.ip))
      return 0
    }
    if (options.docker) await provideDocker(options, context)
    if (options.deploy || !options.docker) context.out.line(await deployToMachine(options, context))
    return 0
  },
})
