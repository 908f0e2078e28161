import { type SshLoginOptions, withSshEngine } from '../../../connect/engine/ssh-engine.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { DeployNodeOptions } from '../../../operations/deploy/deploy.ts'
import { deployHost } from '../../../operations/deploy/deploy-host.ts'
import { checkBareMachine } from '../../../operations/deploy/host-image.ts'
import { installDocker } from '../../../operations/deploy/install-docker.ts'
import { assertRunsRemoteNodes } from '../../../operations/run-node/security-modes.ts'
import { argument, defineCommand, listOption, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { sshLoginOptions } from '../../options/hosts.ts'

type HostAddCommandOptions = Omit<SshLoginOptions, 'ip'> &
  Pick<DeployNodeOptions, 'peer' | 'tokenFile' | 'cluster' | 'env' | 'timeout'> & {
    address: string
    docker?: boolean
  }

/** Splits `[USER@]HOST[:PORT]`. Throws CommandError `usage`. */
export const parseSshAddress = (
  address: string,
  defaultUser: string,
): Pick<SshLoginOptions, 'ip' | 'user'> => {
  const [, user = defaultUser, ip] = /^(?:ssh:\/\/)?(?:([^@\s/]+)@)?([^@\s/]+)$/.exec(address) ?? []
  if (ip !== undefined) return { ip, user }
  throw new CommandError('usage', `${address}: expected [USER@]HOST[:PORT], such as ops@10.0.0.5`)
}

export const hostAdd = defineCommand<HostAddCommandOptions>({
  summary: 'add a machine as a host, over ssh',
  description:
    'Copies the Serfnode image to the machine, starts its node, and waits until it has joined the cluster of this host. Needs no registry. Running replicas stay where they are; to spread them: serfnode rebalance. See docs/guides/adding-hosts.md.',
  arguments: [argument('<address>', '[USER@]HOST[:PORT]')],
  options: [
    ...sshLoginOptions(),
    option('--docker', 'install Docker on the machine first (Debian, Ubuntu)'),
    option('--peer <peer>', 'an address in this cluster, or the token of another cluster'),
    option('--token-file <path>', 'a file with the token of another cluster'),
    option('--cluster <name>', 'the name of the cluster'),
    listOption('-e, --env <variable>', "set a variable of the host's node (may be repeated)"),
    option('--timeout <time>', 'how long to wait until its node is up')
      .argParser(parseDurationOption)
      .default(60_000, '60s'),
  ],
  examples: [
    ['serfnode host add 10.0.0.5', 'after serfnode up: that machine shares the services'],
    ['serfnode host add ops@10.0.0.5 --docker', 'log in as ops, and install Docker first'],
  ],
  runsIn: 'anywhere',
  run: async ({ address, docker: installsDocker, ...options }, context) => {
    const login = { ...options, ...parseSshAddress(address, options.user) }
    // Fail before anything is installed if there is no cluster to join.
    if ((options.peer ?? options.tokenFile) === undefined) {
      const { docker } = await requireHost(context)
      assertRunsRemoteNodes(await docker.info())
    }
    if (installsDocker) {
      const progress = createProgress(context.err)
      await withSshEngine(login, context, async ({ host }) => {
        await checkBareMachine(host, context)
        await installDocker(host, progress, context)
      })
    }
    // A new login: the first one does not have the rights of the new group `docker` yet.
    const node = { ...options, restart: 'unless-stopped' }
    context.out.line(
      await withSshEngine(login, context, (target) => deployHost(target, node, context)),
    )
    return 0
  },
})
