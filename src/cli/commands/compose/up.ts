import type { Option } from 'commander'
import { CommandError } from '../../../lib/command-error.ts'
import { type AttachedUpOptions, upAttached } from '../../../operations/attach/attach.ts'
import { withoutDefaultRestarts } from '../../../operations/attach/attached-services.ts'
import { requireProject } from '../../../operations/project/find-project.ts'
import { withOrphanSetting } from '../../../operations/up/orphans.ts'
import { refuseCombination } from '../../../operations/up/request.ts'
import { upProject } from '../../../operations/up/up-project.ts'
import { argument, listOption, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { createComposeLogPrinter } from '../../logs/compose-printer.ts'
import type { LogStyle } from '../../logs/log-style.ts'
import { keepOrphansOption } from '../../options/down.ts'
import { upOptions } from '../../options/up.ts'

type UpCommandOptions = AttachedUpOptions &
  LogStyle & { detach?: boolean; wait?: boolean; json?: boolean; yes?: boolean }

/** Commander would take `--no-attach` for the negation of `--attach`. */
const noAttachOption = (): Option =>
  Object.assign(listOption('--no-attach <service>', 'do not print its logs (may be repeated)'), {
    negate: false,
  })

const checkAttachFlags = (options: UpCommandOptions): void => {
  const onExit = { '--abort-on-container-exit': options.abortOnContainerExit }
  const onFailure = { '--abort-on-container-failure': options.abortOnContainerFailure }
  const attach = { '--attach': options.attach }
  const dependencies = { '--attach-dependencies': options.attachDependencies }
  refuseCombination(onExit, onFailure)
  refuseCombination(attach, dependencies)
  refuseCombination(
    { '--detach': options.detach, '--wait': options.wait },
    {
      ...onExit,
      ...onFailure,
      ...attach,
      ...dependencies,
      '--exit-code-from': options.exitCodeFrom,
    },
  )
}

export const composeUp = defineComposeCommand<UpCommandOptions>({
  summary: 'create and start the services, and print their logs',
  description:
    'Ends when all have exited, and Ctrl-C stops them. With --detach it returns once they are ready, and rolls back an update that fails. See docs/reference/lifecycle.md.',
  arguments: [argument('[services...]', 'only these services and their dependencies')],
  options: [
    option('-d, --detach', 'leave the services running in the background'),
    ...upOptions(),
    keepOrphansOption(),
    option('--json', 'with --dry-run: print JSON'),
    option('--abort-on-container-exit', 'stop all services when a container exits'),
    option('--abort-on-container-failure', 'stop all services when a container fails'),
    option('--exit-code-from <service>', "abort on any exit, and return this service's code"),
    listOption('--attach <service>', 'print only its logs (may be repeated)'),
    noAttachOption(),
    option('--attach-dependencies', 'also print the logs of the dependencies'),
    option('--timestamps', 'print the time before each line'),
    option('--no-color', 'print no colours'),
    option('--no-log-prefix', 'do not print the source before each line'),
    option('-y, --yes', 'ask nothing; a take-over still needs --take-over'),
  ],
  flagAliases: { '--y': '--yes' },
  unsupported: {
    '-w, --watch': 'bind-mount the sources, or after each change use: compose up -d --build',
    '--menu': 'leave it out; Ctrl-C stops the services',
  },
  examples: [
    ['serfnode compose up -d', 'start or update the project in this folder'],
    ['serfnode compose up --exit-code-from test', 'run a test suite, and stop what it needed'],
  ],
  run: async (flags, context) => {
    checkAttachFlags(flags)
    if (flags.json && !flags.dryRun) throw new CommandError('usage', '--json needs --dry-run')
    const project = await requireProject(flags, context, 'compose up', {
      services: flags.services,
      runsEnvCommand: !flags.dryRun,
    })
    const options = { ...withOrphanSetting(flags, project), offersTakeOver: !flags.yes }
    if (Object.keys(project.services).length === 0)
      throw new CommandError('usage', 'no service is enabled', {
        hint: 'name one, or add: --profile NAME',
      })
    const isAttached = !options.detach && !options.wait && options.start !== false
    if (options.dryRun) {
      const { printUpPlan } = await import('../../output/print-plan.ts')
      await printUpPlan(isAttached ? withoutDefaultRestarts(project) : project, options, context)
      return 0
    }
    if (isAttached) {
      const printer = createComposeLogPrinter(options, context, { keepsStreams: true })
      return upAttached(project, options, printer, context)
    }
    await upProject(project, options, context)
    return 0
  },
})
