import type { SshLoginOptions } from '../../../connect/engine/ssh-engine.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { DeployNodeOptions } from '../../../operations/deploy/deploy.ts'
import { addHost } from '../../../operations/deploy/over-ssh.ts'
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
    'Copies the Serfnode image to the machine, starts its node, and waits until it has joined the cluster of this host. Then runs the checks of serfnode doctor, and fails unless the machine reaches another host through the tunnel. Needs no registry. Running replicas stay where they are; to spread them: serfnode rebalance. See docs/guides/adding-hosts.md.',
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
  run: async ({ address, docker: installsDocker = false, ...options }, context) => {
    const login = { ...options, ...parseSshAddress(address, options.user) }
    await addHost(login, { ...options, installsDocker }, context)
    return 0
  },
})
