import { requireHost } from '../../../connect/nodes/find-host.ts'
import { findMoves, printMoves } from '../../../operations/hosts/follow-moves.ts'
import { replicaHostName, replicaName } from '../../../views/text/replica-labels.ts'
import { defineCommand, jsonOption, listOption } from '../../command.ts'

type WhatIfCommandOptions = { kill: string[]; json?: boolean }

export const whatIf = defineCommand<WhatIfCommandOptions>({
  summary: 'show which hosts would take over if a host died',
  description: 'This is a simulation: nothing changes.',
  arguments: [],
  options: [
    listOption('--kill <host>', 'the host that dies (may be repeated)').makeOptionMandatory(),
    jsonOption(),
  ],
  examples: [['serfnode what-if --kill h2', 'what would move, and what would wait for h2']],
  runsIn: 'anywhere',
  run: async ({ kill, json }, context) => {
    const host = await requireHost(context)
    const [before, after] = await Promise.all([host.hosts(), host.hosts({ without: kill.join() })])
    const moves = findMoves(before, after).map(({ replica, from }) => ({
      replica: replicaName(replica),
      from,
      ...(replica.stuck ? { stuck: replica.stuck } : { to: replicaHostName(after, replica) }),
    }))
    if (json) context.out.line(JSON.stringify(moves, null, 2))
    else printMoves(before, after, context)
    return 0
  },
})
