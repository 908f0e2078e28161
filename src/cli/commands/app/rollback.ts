import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createServiceResolver } from '../../../operations/containers/replicas.ts'
import { describeServiceState } from '../../../operations/progress/service-state.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { rollBackServices } from '../../../operations/releases/roll-back-services.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

type RollbackCommandOptions = ProjectOptions & { services: string[]; to?: string; yes?: boolean }

export const rollback = defineCommand<RollbackCommandOptions>({
  summary: 'roll services back to their previous stable version, or to a release',
  description:
    'Data is not rolled back. A second rollback undoes the first if that has finished, and otherwise completes it. The Compose file stays as it is, so the next serfnode up updates the service again. If a variable, secret or config would get an old value, it says so first, and asks on a terminal.',
  arguments: [argument('<services...>', 'SERVICE or PROJECT/SERVICE')],
  options: [
    ...projectOptions(),
    option('--to <release>', 'a release from: serfnode history'),
    option('-y, --yes', 'bring back old secrets without asking'),
  ],
  examples: [
    ['serfnode rollback web', 'image and settings as before the last update'],
    ['serfnode rollback web --to 3', 'as in release 3'],
  ],
  runsIn: 'anywhere',
  run: async ({ services: names, to, yes, ...options }, context) => {
    const host = await requireHost(context)
    const resolveService = await createServiceResolver(host, options, context)
    const services = [...new Set(names.flatMap(resolveService))]
    if (to !== undefined && services.length > 1) {
      throw new CommandError('usage', '--to needs exactly one service', {
        hint: 'each service numbers its own releases; see them with: serfnode history',
      })
    }
    for await (const view of rollBackServices(services, { to, yes }, host, context))
      context.out.line(`${view.name}  ${describeServiceState(view)}`)
    return 0
  },
})
