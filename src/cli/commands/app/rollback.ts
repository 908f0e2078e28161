import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import {
  createServiceResolver,
  currentProjectName,
  findCurrentFile,
} from '../../../operations/containers/replicas.ts'
import { describeServiceState } from '../../../operations/progress/service-state.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { rollBackServices } from '../../../operations/releases/roll-back-services.ts'
import { undoDeploy } from '../../../operations/releases/undo-deploy.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

type RollbackCommandOptions = ProjectOptions & {
  services: string[]
  to?: string
  deploy?: string
  yes?: boolean
}

export const rollback = defineCommand<RollbackCommandOptions>({
  summary: 'undo the last deploy, or roll back the services that you name',
  description:
    'Without a service, it shows what the last serfnode up of this project updated, asks, and rolls those services back together. Repeating that changes nothing more.\n\nIf you name a service, a second rollback undoes the first. If the first has not finished yet, the second completes it instead.\n\nData is not rolled back. The Compose file stays as it is, so the next serfnode up updates the service again. If a variable, secret or config would get an old value, it says so first, and asks on a terminal.',
  arguments: [argument('[services...]', 'SERVICE or PROJECT/SERVICE')],
  options: [
    ...projectOptions(),
    option('--to <release>', 'a release from: serfnode history'),
    option('--deploy <number>', 'the deploy to undo; default: the last'),
    option('-y, --yes', 'do not ask'),
  ],
  examples: [
    ['serfnode rollback', 'undo the last serfnode up'],
    ['serfnode rollback web', 'image and settings as before the last update'],
    ['serfnode rollback web --to 3', 'as in release 3'],
  ],
  runsIn: 'anywhere',
  run: async ({ services: names, to, deploy, yes, ...options }, context) => {
    const print = (view: ServiceView) =>
      context.out.line(`${view.name}  ${describeServiceState(view)}`)
    if (names.length === 0) {
      if (to !== undefined) throw needsOneService()
      const project = await currentProjectName(options, context)
      if (project === undefined) {
        throw new CommandError('usage', 'there is no readable Compose file here', {
          hint: 'name the project with -p NAME, or name services',
        })
      }
      const host = await requireHost(context)
      const file = await findCurrentFile(options, context)
      for (const view of await undoDeploy(project, { deploy, yes, file }, host, context))
        print(view)
      return 0
    }
    if (deploy !== undefined)
      throw new CommandError('usage', '--deploy takes no service', {
        hint: 'for one service, use --to',
      })
    const host = await requireHost(context)
    const resolveService = await createServiceResolver(host, options, context)
    const services = [...new Set(names.flatMap(resolveService))]
    if (to !== undefined && services.length > 1) throw needsOneService()
    for await (const view of rollBackServices(services, { to, yes }, host, context)) print(view)
    return 0
  },
})

const needsOneService = (): CommandError =>
  new CommandError('usage', '--to needs exactly one service', {
    hint: [
      { text: 'each service numbers its own releases; see them with', command: 'serfnode history' },
    ],
  })
