import { requireProject } from '../../../operations/project/find-project.ts'
import type { UpOptions } from '../../../operations/up/request.ts'
import { upProject } from '../../../operations/up/up-project.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { createOptions, idleYesOption } from '../../options/up.ts'

export const composeCreate = defineComposeCommand<UpOptions>({
  summary: 'create the containers of services without starting them',
  description: 'Containers that are running and have not changed keep running.',
  arguments: [argument('[services...]', 'only these services and their dependencies')],
  options: [...createOptions(), idleYesOption()],
  flagAliases: { '--y': '--yes' },
  examples: [['serfnode compose create', 'start them later with: serfnode compose start']],
  run: async (options, context) => {
    const project = await requireProject(options, context, 'compose create', {
      services: options.services,
      runsEnvCommand: true,
    })
    await upProject(project, { ...options, start: false }, context)
    return 0
  },
})
