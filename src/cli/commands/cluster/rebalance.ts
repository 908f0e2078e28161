import { requireHost } from '../../../connect/nodes/find-host.ts'
import { followMoves } from '../../../operations/hosts/follow-moves.ts'
import { defineCommand } from '../../command.ts'

export const rebalance = defineCommand<object>({
  summary: 'spread the replicas evenly over the hosts',
  description:
    'A replica is stopped on its old host once it is ready on the new one. Replicas with data stay where they are.',
  arguments: [],
  options: [],
  examples: [['serfnode rebalance', 'after a host was added or has come back']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    await followMoves(await requireHost(context), '/v1/rebalance', undefined, context)
    return 0
  },
})
