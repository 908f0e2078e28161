import { requireProject } from '../../../operations/project/find-project.ts'
import { parseScale } from '../../../operations/up/request.ts'
import { upProject } from '../../../operations/up/up-project.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { allowEmptyOption, idleYesOption } from '../../options/up.ts'

export const composeScale = defineComposeCommand<{ counts: string[]; deps?: boolean }>({
  summary: 'run services with a number of replicas',
  description:
    'The same as up -d --scale for these services, so the next up returns to the number in the file. The jobs that they depend on do not run again.',
  arguments: [argument('<counts...>', 'SERVICE=NUMBER')],
  options: [
    option('--no-deps', 'do not start the dependencies'),
    allowEmptyOption(),
    idleYesOption(),
  ],
  examples: [['serfnode compose scale web=3', 'three containers for web']],
  run: async ({ counts, ...flags }, context) => {
    const options = { ...flags, services: counts.map((text) => parseScale(text)[0]), scale: counts }
    const project = await requireProject(options, context, 'compose scale', {
      services: options.services,
      runsEnvCommand: true,
    })
    await upProject(project, { ...options, rerunsJobs: false }, context)
    return 0
  },
})
