import { printable } from '../../../lib/terminal/printable.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { requireConsent } from '../../../operations/streams/confirm.ts'
import { promoteCopy } from '../../../operations/volumes/promote-copy.ts'
import { type MoveRequest, requestMove } from '../../../operations/volumes/request-move.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

export const move = defineCommand<MoveRequest>({
  summary: 'move a service with its volumes to another host',
  description:
    'Copies while the service runs, and stops it only for the last pass. Services that share a volume or a namespace with it move too. The old volumes are kept under another name. The move goes on if you close the command. See docs/guides/moving-data.md.',
  arguments: [
    argument('<service>', 'SERVICE or PROJECT/SERVICE'),
    argument('[host]', 'default: one that fits'),
  ],
  options: [option('--cancel', 'give up the move that is under way'), ...projectOptions()],
  examples: [['serfnode move db h2', 'before you replace the machine of a database']],
  runsIn: 'anywhere',
  run: async (options, context) => {
    await requestMove(options, context)
    return 0
  },
})

export const promote = defineCommand<ProjectOptions & { service: string; yes?: boolean }>({
  summary: 'start a service on its standby copy, because its host is lost',
  description:
    'What was written after the copy is missing then. If the host returns, it keeps its volume under another name, and starts nothing on it. See docs/guides/standby.md.',
  arguments: [argument('<service>', 'SERVICE or PROJECT/SERVICE')],
  options: [option('-y, --yes', 'do not ask for confirmation'), ...projectOptions()],
  examples: [['serfnode promote db', 'says how old the copy is, and asks']],
  runsIn: 'anywhere',
  run: async ({ service, yes, ...options }, context) => {
    const consent = async (consequence: string): Promise<void> => {
      if (yes) context.err.line(printable(consequence))
      else await requireConsent(consequence, `serfnode promote ${service}`, context)
    }
    await promoteCopy(service, options, consent, context)
    return 0
  },
})
