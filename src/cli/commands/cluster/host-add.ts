import type { SshLoginOptions } from '../../../connect/engine/ssh-engine.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { addHosts } from '../../../operations/deploy/add-hosts.ts'
import type { DeployNodeOptions } from '../../../operations/deploy/deploy.ts'
import { foundCluster } from '../../../operations/deploy/found-cluster.ts'
import { argument, defineCommand, listOption, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { sshLoginOptions } from '../../options/hosts.ts'

type HostAddCommandOptions = Omit<SshLoginOptions, 'ip'> &
  Pick<DeployNodeOptions, 'peer' | 'tokenFile' | 'cluster' | 'env' | 'timeout'> & {
    address: string[]
    new?: string
    yes?: boolean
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
  summary: 'add machines as hosts over ssh, or found a cluster on them',
  description:
    'Checks all machines first, and offers to install Docker where it is missing. Copies the Serfnode image to each, starts its node, and waits until it has joined the cluster. Then runs the checks of serfnode doctor, and fails unless the machine reaches another host through the tunnel. With --new, this machine needs no Docker and does not become a host. After a failure, the same command continues. Running replicas stay where they are; to spread them: serfnode rebalance. See docs/operate/servers.md.',
  arguments: [argument('<address...>', '[USER@]HOST[:PORT]')],
  options: [
    option(
      '--new <name>',
      'found a cluster on these machines, and remember it by this name',
    ).conflicts(['peer', 'tokenFile']),
    ...sshLoginOptions(),
    option('--docker', 'install Docker where it is missing, without asking (Debian, Ubuntu)'),
    option('-y, --yes', 'let this machine be a host too, without asking'),
    option('--peer <peer>', 'an address in this cluster, or the token of another cluster'),
    option('--token-file <path>', 'a file with the token of another cluster'),
    option('--cluster <name>', 'SERFNODE_CLUSTER of the nodes; rarely needed'),
    listOption('-e, --env <variable>', "set a variable of the host's node (may be repeated)"),
    option('--timeout <time>', 'how long to wait until its node is up')
      .argParser(parseDurationOption)
      .default(60_000, '60s'),
  ],
  examples: [
    ['serfnode host add --new shop 203.0.113.11 203.0.113.12', 'a new cluster of two servers'],
    ['serfnode host add 10.0.0.5', 'that machine shares the services of the cluster'],
    ['serfnode host add ops@10.0.0.5 --docker', 'log in as ops, and install Docker first'],
  ],
  runsIn: 'anywhere',
  run: async ({ address, new: name, docker = false, user, key, acceptNew, ...rest }, context) => {
    const logins = address.map((each) => ({ key, acceptNew, ...parseSshAddress(each, user) }))
    const options = { ...rest, installsDocker: docker }
    if (logins.length > 1 && rest.env?.some((entry) => /^(SERF_)?IP(=|$)/.test(entry))) {
      throw new CommandError('usage', 'several machines cannot have one SERF_IP', {
        hint: 'add them one at a time',
      })
    }
    if (name === undefined) await addHosts(logins, options, context)
    else if ((context.engine.host ?? context.engine.context) === undefined)
      await foundCluster(name, logins, options, context)
    else throw new CommandError('usage', '--new uses only the given machines: leave out -H and -c')
    return 0
  },
})
