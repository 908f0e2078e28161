import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireConsent } from '../../../operations/streams/confirm.ts'
import { type PromoteRequest, promoteCopies } from '../../../operations/volumes/promote-copy.ts'
import { type MoveRequest, requestMove } from '../../../operations/volumes/request-move.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { allowOutageOption } from '../../options/lifecycle.ts'
import { projectOptions } from '../../options/project.ts'

export const move = defineCommand<MoveRequest>({
  summary: 'move a service with its volumes to another host',
  description:
    'Copies while the service runs, and stops it only for the last changes. Services that share a volume or a namespace with it move too. The old volumes are kept under another name. The move goes on if you close the command. See docs/data/moving.md.',
  arguments: [
    argument('<service>', 'SERVICE or PROJECT/SERVICE; or one member, such as db.2'),
    argument('[host]', 'default: one that fits'),
  ],
  options: [
    option('--cancel', 'give up the move that is under way'),
    allowOutageOption(),
    ...projectOptions(),
  ],
  examples: [['serfnode move db h2', 'before you replace the machine of a database']],
  runsIn: 'anywhere',
  run: async (options, context) => {
    await requestMove(options, context)
    return 0
  },
})

export const promote = defineCommand<PromoteRequest & { yes?: boolean }>({
  summary: 'start services on copies of their data, such as after their host is lost',
  description:
    'Takes the newest complete copy on a host that answers: a standby copy, an outdated one, or superseded volumes. What was written after the copy is missing then. The data that it replaces is kept under another name. If one of the services would not run there, it says why and changes nothing. See docs/data/standby.md.',
  arguments: [argument('<services...>', 'SERVICE or PROJECT/SERVICE')],
  options: [
    option('--copy <name>', 'take this copy from serfnode volume ls, even if nothing is lost'),
    option('--on <host>', 'take only a copy on this host'),
    option('-y, --yes', 'do not ask for confirmation'),
    ...projectOptions(),
  ],
  examples: [
    ['serfnode promote db cache', 'says how old the copies are, and asks once'],
    ['serfnode promote db --copy shop_data.superseded-20270115-020011-ab12', 'undo an import'],
  ],
  runsIn: 'anywhere',
  run: async ({ yes, ...request }, context) => {
    const consent = async (consequence: string): Promise<void> => {
      if (yes) context.err.line(consequence)
      else
        await requireConsent(
          consequence,
          `${commandPrefix(context)} ${context.argv.join(' ')}`,
          context,
        )
    }
    await promoteCopies(request, consent, context)
    return 0
  },
})
