import { resolveEngineAddress } from '../../../connect/engine/connect.ts'
import { requireProject } from '../../../operations/project/find-project.ts'
import type { CheckedUrl } from '../../../operations/routes/check-urls.ts'
import type { UpOptions } from '../../../operations/up/request.ts'
import { upProject } from '../../../operations/up/up-project.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'
import { upOptions } from '../../options/up.ts'
import { listAddressLines } from '../../output/project-addresses.ts'

type UpCommandOptions = UpOptions & { json?: boolean; yes?: boolean }

const withUrls = (service: ServiceView, all: readonly CheckedUrl[]) => {
  const urls = all.filter((url) => url.service === service.name)
  return urls.length > 0 ? { ...service, urls } : service
}

export const up = defineCommand<UpCommandOptions>({
  summary: 'deploy or update the services of a Compose file',
  description:
    'Starts the services of the compose.yaml in this folder, or applies what has changed, and waits until they are ready. Services find each other by name. An update replaces one replica at a time, so that no connection is lost, and is rolled back if it fails. The first run also starts the node that manages the services of this host. See docs/deploy/compose-file.md.',
  arguments: [argument('[services...]', 'only these services and their dependencies')],
  options: [
    ...projectOptions(),
    ...upOptions(),
    option('-y, --yes', 'without asking, remove services that are no longer in the file'),
    option('-d, --detach', 'has no effect: services always run in the background'),
    jsonOption(),
  ],
  examples: [
    ['serfnode up', 'the project in this folder'],
    ['serfnode up --build web', 'rebuild web and update it'],
    ['serfnode up --dry-run', 'what would be built, created and updated'],
  ],
  runsIn: 'anywhere',
  run: async ({ json, ...options }, context) => {
    const { out } = context
    const project = await requireProject(options, context, 'up', {
      services: options.services,
      runsEnvCommand: !options.dryRun,
    })
    const request = {
      ...options,
      asksAboutOrphans: true,
      offersTakeOver: true,
      reportsSkippedBuilds: true,
      ...(options.yes && { removeOrphans: true }),
    }
    if (options.dryRun) {
      const { printUpPlan } = await import('../../output/print-plan.ts')
      await printUpPlan(project, { ...request, json }, context)
      return 0
    }
    await upProject(project, request, context, async (requested, urls) => {
      if (json)
        out.print(
          JSON.stringify(
            requested.map((service) => withUrls(service, urls)),
            null,
            2,
          ),
        )
      else if (options.start === false) out.line(`${project.name} is created`)
      else {
        const address = await resolveEngineAddress(context)
        const machine = 'host' in address ? address.host : 'localhost'
        for (const line of listAddressLines(requested, urls, machine)) out.print(line)
        if (urls.length === 0 && requested.every(({ open_at }) => open_at.length === 0))
          out.line(`${project.name} is running`)
      }
    })
    return 0
  },
})
