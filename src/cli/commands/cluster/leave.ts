import { CliError } from '../../cli-error.ts'
import { defineCommand } from '../../command.ts'
import { isHostReachable } from '../../hosts/engines.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { drainAndRemoveHost } from '../../hosts/remove-host.ts'
import { printable } from '../../output/printable.ts'

export const leave = defineCommand<object>({
  summary: 'remove this machine from the cluster of hosts',
  description:
    'Moves its replicas to the other hosts, then removes its node and everything that the node created. Images and service data stay. To do the same over ssh: serfnode deploy --ip HOST --stop',
  arguments: [],
  options: [],
  examples: [['serfnode leave', 'then, on another host: serfnode host rm NAME']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    if (context.inNode) {
      throw new CliError('usage', 'a node cannot remove itself', {
        hint: 'on its host: serfnode leave',
      })
    }
    const host = await requireHost(context)
    const { self, hosts } = await host.hosts()
    if (!hosts.some((other) => other.id !== self && isHostReachable(other))) {
      throw new CliError('conflict', 'no other host is up that could take over', {
        hint: 'to remove the services instead: serfnode down',
      })
    }
    await drainAndRemoveHost(host.docker, context)
    const name = hosts.find(({ id }) => id === self)?.name ?? self
    context.err.line(
      printable(
        `${name} has left; to remove it from the list of hosts, run on another host: serfnode host rm ${name}`,
      ),
    )
    return 0
  },
})
