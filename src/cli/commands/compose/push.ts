import { type PushFlags, pushServiceImages } from '../../../operations/images/push-images.ts'
import { requireProject } from '../../../operations/project/find-project.ts'
import { selectServices } from '../../../operations/project/select-services.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'

export const composePush = defineComposeCommand<
  PushFlags & { services: string[]; includeDeps?: boolean }
>({
  summary: 'push the built images of services to their registries',
  description:
    'Pushes from this host the images of services that have both `build` and `image`. The hosts of the cluster need no registry: `up` copies images between them.',
  arguments: [argument('[services...]', 'only these services')],
  options: [
    option('--ignore-push-failures', 'warn about an image that cannot be pushed, and go on'),
    option('--include-deps', 'also the services that these depend on'),
    option('-q, --quiet', 'print only warnings and errors'),
  ],
  examples: [['serfnode compose push web', 'the image of web, under all its tags']],
  run: async ({ services, includeDeps = false, ...options }, context) => {
    const project = await requireProject(options, context, 'compose push', {
      services,
      skipsEnvFiles: true,
    })
    const names = selectServices(project, services, { withDependencies: includeDeps })
    await pushServiceImages(project, names, options, { docker: await context.docker(), context })
    return 0
  },
})
