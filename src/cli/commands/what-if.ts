import { defineCommand, jsonOption, listOption } from '../command.ts'
import { movesOf, printMoves } from '../services/follow-moves.ts'
import { needHost } from '../services/host-node.ts'
import { hostOf, replicaName } from '../services/replica-table.ts'

type Options = { kill: string[]; json?: boolean }

export const whatIf = defineCommand<Options>({
  summary: 'show which hosts would take over if a host died',
  description: 'It changes nothing.',
  arguments: [],
  options: [
    listOption('--kill <host>', 'the host that dies (may be repeated)').makeOptionMandatory(),
    jsonOption(),
  ],
  examples: [['serfnode what-if --kill h2', 'what would move, and what would wait for h2']],
  place: 'anywhere',
  run: async ({ kill, json }, context) => {
    const host = await needHost(context)
    const [before, after] = await Promise.all([host.hosts(), host.hosts({ without: kill.join() })])
    const moves = movesOf(before, after).map(({ replica, from }) => ({
      replica: replicaName(replica),
      from,
      ...(replica.stuck ? { stuck: replica.stuck } : { to: hostOf(after, replica) }),
    }))
    if (json) context.out.line(JSON.stringify(moves, null, 2))
    else printMoves(before, after, context)
    return 0
  },
})
