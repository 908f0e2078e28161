import { printable } from '../../../lib/terminal/printable.ts'
import { type Departure, leaveCluster } from '../../../operations/hosts/leave-cluster.ts'
import { defineCommand } from '../../command.ts'

export const leave = defineCommand<object>({
  summary: 'remove this machine from the cluster of hosts',
  description:
    'Moves its replicas to the other hosts, then removes its node and everything that the node created. Images and service data stay. A node that is stopped is started for this; if it is gone or does not start, the replicas are removed without a handover. To do the same over ssh: serfnode deploy --ip HOST --stop',
  arguments: [],
  options: [],
  examples: [['serfnode leave', 'then, on another host: serfnode host rm NAME']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    context.err.line(printable(describeDeparture(await leaveCluster(context))))
    return 0
  },
})

const describeDeparture = (departure: Departure): string => {
  if (departure.type === 'drained')
    return `${departure.name} has left; to remove it from the list of hosts, run on another host: serfnode host rm ${departure.name}`
  return departure.type === 'excluded'
    ? 'this host has left; its images and service data stay'
    : 'this host has left; to forget it, run on another host: serfnode host rm NAME'
}
