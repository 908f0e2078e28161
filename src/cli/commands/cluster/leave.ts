import { CliError } from '../../cli-error.ts'
import { defineCommand } from '../../command.ts'
import { isHostReachable } from '../../hosts/engines.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { drainAndRemoveHost } from '../../hosts/remove-host.ts'
import { printable } from '../../output/printable.ts'

export const leave = defineCommand<object>({
  summary: 'take this machine out of the hosts that share services',
  description:
    'Moves its replicas to the other hosts, then removes its node and everything that the node created. Images and the data of services stay. It does what serfnode deploy --stop does over ssh.',
  arguments: [],
  options: [],
  examples: [['serfnode leave', 'then, on another host: serfnode forget NAME']],
  place: 'anywhere',
  run: async (_, context) => {
    if (context.inNode) {
      throw new CliError('usage', 'a node cannot remove itself', {
        hint: 'on its host: serfnode leave',
      })
    }
    const host = await requireHost(context)
    const { self, hosts } = await host.hosts()
    if (!hosts.some((one) => one.id !== self && isHostReachable(one))) {
      throw new CliError('conflict', 'no other host is up that could take over', {
        hint: 'to remove the services instead: serfnode down',
      })
    }
    await drainAndRemoveHost(host.docker, context)
    const name = hosts.find(({ id }) => id === self)?.name ?? self
    context.err.line(
      printable(
        `${name} has left; to drop it from the others' lists, run there: serfnode forget ${name}`,
      ),
    )
    return 0
  },
})
