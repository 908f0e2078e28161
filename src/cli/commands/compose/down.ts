import { type DownFlags, downProject } from '../../../operations/down/down-project.ts'
import { toDownTarget } from '../../../operations/down/down-target.ts'
import { planDown } from '../../../operations/down/plan-down.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { withOrphanSetting } from '../../../operations/up/orphans.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { dryRunOption, printPlannedChanges } from '../../compose/dry-run.ts'
import { downOptions, keepOrphansOption } from '../../options/down.ts'

export const composeDown = defineComposeCommand<DownFlags>({
  summary: 'stop and remove the containers of services',
  description:
    'Removes them from all hosts, dependents before their dependencies. Services of a profile that is not enabled stay.',
  arguments: [argument('[services...]', 'only these services')],
  options: [...downOptions(), keepOrphansOption(), dryRunOption()],
  flagAliases: { '--volume': '--volumes' },
  examples: [
    ['serfnode compose down', 'the data stays for the next up'],
    ['serfnode compose down -v --remove-orphans', 'leave nothing but the images'],
  ],
  run: async (flags, context) => {
    const resolved = await resolveProject(flags, context, 'compose down', {
      services: flags.services,
    })
    const options = withOrphanSetting(flags, resolved.project)
    const target = await toDownTarget(resolved, options, 'enabled', context)
    if (flags.dryRun) printPlannedChanges(await planDown(target, options, context), context)
    else await downProject(target, options, context)
    return 0
  },
})
