import {
  type PullFlags,
  planPulls,
  pullOnAllHosts,
} from '../../../operations/images/pull-on-hosts.ts'
import { requireProject } from '../../../operations/project/find-project.ts'
import { selectServices } from '../../../operations/project/select-services.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { dryRunOption, printPlannedChanges } from '../../compose/dry-run.ts'

export const composePull = defineComposeCommand<
  PullFlags & { services: string[]; includeDeps?: boolean }
>({
  summary: 'pull the images of services on all hosts',
  description:
    "Pulls with this machine's registry logins, and changes no container. If only another host fails, that is a warning: the next `up` copies the image to it.",
  arguments: [argument('[services...]', 'only these services')],
  options: [
    option('--ignore-buildable', 'skip the services that have a build'),
    option('--ignore-pull-failures', 'warn about an image that cannot be pulled, and go on'),
    option('--include-deps', 'also the services that these depend on'),
    option('--policy <policy>', 'in place of pull_policy').choices(['missing', 'always']),
    option('-q, --quiet', 'print only warnings and errors'),
    dryRunOption(),
    ...['--parallel', '--no-parallel'].map((flag) => option(flag, 'has no effect').hideHelp()),
  ],
  examples: [['serfnode compose pull && serfnode compose up -d', 'update to the newest images']],
  run: async ({ services, includeDeps = false, ...options }, context) => {
    const project = await requireProject(options, context, 'compose pull', {
      services,
      skipsEnvFiles: true,
    })
    const names = selectServices(project, services, { withDependencies: includeDeps })
    if (options.dryRun)
      printPlannedChanges(await planPulls(project, names, options, context), context)
    else await pullOnAllHosts(project, names, options, context)
    return 0
  },
})
