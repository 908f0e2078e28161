import { access, constants } from 'node:fs/promises'
import { connectDocker, type Docker } from '../../../drivers/docker/client.ts'
import { parseEngineAddress } from '../../../drivers/docker/endpoint/address.ts'
import { connectSshHost, type SshHost } from '../../../drivers/docker/endpoint/ssh.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { removeNode } from '../../../runtime/children/remove-node.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, listOption, option } from '../../command.ts'
import { type DeployNodeOptions, deploy as deployNode } from '../../deploy/deploy.ts'
import { deployHost, stopHost } from '../../deploy/deploy-host.ts'
import { findDeployedNode } from '../../deploy/ensure-node.ts'
import { installDocker } from '../../deploy/install-docker.ts'
import { currentImageName, findImageToDeploy } from '../../deploy/local-image.ts'
import { localRegistryLogins, REMOTE_TIMEOUT_MS } from '../../engine/connect.ts'
import { findHostNode } from '../../hosts/host-node.ts'
import { isSerfnodeImage } from '../../image/base-image.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { createProgress } from '../../output/progress.ts'
import { projectName } from '../../project-name.ts'
import { nodeStopTimeoutS } from '../app/stop.ts'

type Options = DeployNodeOptions & {
  ip: string
  user: string
  key?: string
  acceptNew?: boolean
  deploy?: boolean
  stop?: boolean
  docker?: boolean
}

type Place = { host: SshHost; docker: Docker }

/** A container keeps no known_hosts file, and has no shell in which to try ssh by hand. */
const inOurWords = (error: unknown): unknown => {
  if (!isDockerError(error) || error.facts['hostKey'] !== 'unknown') return error
  return new CliError('failed', error.message, {
    hint: 'compare it with the fingerprint on that host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\nthen add --accept-new, or mount your known hosts: -v ~/.ssh/known_hosts:/root/.ssh/known_hosts:ro',
  })
}

/** Ssh would only warn of it, and try others. */
const assertReadable = async (key: string): Promise<void> => {
  await access(key, constants.R_OK).catch((cause: unknown) => {
    throw new CliError('usage', `read the key ${key}`, {
      cause,
      hint: 'inside a container, mount the key and give its path there: -v ~/.ssh/id_ed25519:/key:ro ... --key /key',
    })
  })
}

/** Logs in for as long as `use` takes. */
const onHost = async <T>(
  { ip, user, key, acceptNew }: Options,
  { signal, env }: CommandContext,
  use: (place: Place) => Promise<T>,
): Promise<T> => {
  if (ip.includes('@')) {
    throw new CliError('usage', `--ip ${ip}: expected only a host`, {
      hint: 'give the user with --user',
    })
  }
  if (key !== undefined) await assertReadable(key)
  const address = parseEngineAddress(`ssh://${encodeURIComponent(user)}@${ip}`)
  if (address.type !== 'ssh')
    throw new CliError('usage', `--ip ${ip}: this is not a host name or address`)
  const login = { signal, ...(key && { key }), ...(acceptNew && { acceptNew }) }
  const host = await connectSshHost(address, login).catch((error: unknown) => {
    throw inOurWords(error)
  })
  try {
    return await use({
      host,
      docker: connectDocker({
        endpoint: host.endpoint,
        timeoutMs: REMOTE_TIMEOUT_MS,
        logins: localRegistryLogins(env),
      }),
    })
  } finally {
    await host.close()
  }
}

/** Without an image of one's own, the other machine is to share the services of this one. */
const isForServices = async (
  { image, name, role, peer, tokenFile }: Options,
  context: CommandContext,
): Promise<boolean> => {
  if ((image ?? name ?? role) !== undefined) return false
  const here = await context.docker()
  const own = await currentImageName(here)
  if (own === undefined && (peer ?? tokenFile) !== undefined) return true
  return (own === undefined || isSerfnodeImage(own)) && (await findHostNode(here)) !== undefined
}

const stopNode = async (options: Options, context: CommandContext): Promise<void> => {
  if (await isForServices(options, context)) {
    const was = await onHost(options, context, ({ docker }) => stopHost(docker, context))
    return context.err.line(
      `${options.ip} ${was ? 'is no longer a host of the cluster' : 'runs no services'}`,
    )
  }
  const image = async () => (await findImageToDeploy(await context.docker(), undefined)).name
  const name = options.name ?? projectName(options.image ?? (await image()))
  await onHost(options, context, async ({ docker, host }) => {
    const found = await findDeployedNode(docker, name)
    const progress = createProgress(context.err)
    if (!found) return context.err.line(`no node ${name} on ${host.at}`)
    progress.update(`stopping ${name} on ${host.at}`)
    const timeoutS = await nodeStopTimeoutS(docker, { containerId: found.Id })
    await removeNode(docker, found.Id, { volumes: false, timeoutS })
    progress.done()
    context.err.line(`removed ${name} from ${host.at}`)
  })
}

export const deploy = defineCommand<Options>({
  summary: 'copy an image to another host and start a node there',
  description:
    'Works over ssh and needs no registry. Copies the image and the images of its children from this Docker engine to the other host, unless they are there already. The node joins the cluster of the nodes here, and its address is printed. If nothing has changed, a second run does nothing. Without this command, the image does the same: docker run --rm -v /var/run/docker.sock:/var/run/docker.sock IMAGE --deploy --ip HOST',
  arguments: [
    argument(
      '[image]',
      'the image; default: the one this command runs from, or a node that shares the services of this host',
    ),
  ],
  options: [
    option('--ip <host>', 'the host, HOST[:PORT]').makeOptionMandatory(),
    option('--user <user>', 'the user to log in as').default('root'),
    option('--key <path>', 'a private key; default: the keys that ssh finds, or a password'),
    option('--accept-new', 'trust the host if its key is not known here yet'),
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
    ['serfnode deploy --ip 10.0.0.5', 'after serfnode up: that machine shares the work'],
    ['serfnode deploy my_web --ip 10.0.0.5 --role web', 'start a node on that host'],
    [
      'serfnode deploy my_web --ip 10.0.0.5 --user ops --docker --deploy',
      'install Docker there first',
    ],
    ['serfnode deploy my_web --ip 10.0.0.5 --stop', 'remove the node again'],
  ],
  place: 'anywhere',
  run: async (options, context) => {
    if (options.stop && (options.deploy || options.docker)) {
      throw new CliError('usage', '--stop cannot be used with --deploy or --docker')
    }
    if (options.stop) return stopNode(options, context).then(() => 0)
    if (options.docker) {
      const progress = createProgress(context.err)
      await onHost(options, context, ({ host }) => installDocker(host, progress, context))
      if (!options.deploy) return 0
    }
    const here = await context.docker()
    const isHost = await isForServices(options, context)
    // Logs in again: the first login does not have the rights of the new group `docker` yet.
    const address = await onHost(options, context, (place) =>
      isHost ? deployHost(place, options, context) : deployNode(place, here, options, context),
    )
    context.out.line(address)
    return 0
  },
})
