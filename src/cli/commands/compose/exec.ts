import { type ExecFlags, execInContainer } from '../../../operations/containers/exec-command.ts'
import { findServiceContainer } from '../../../operations/containers/exec-target.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { execOptions } from '../../options/exec.ts'

export const composeExec = defineComposeCommand<ExecFlags & { service: string }>({
  summary: 'run a command in a running container',
  description:
    "Uses the primary, or else the running replica with the lowest number, on any host, and exits with the command's code.",
  arguments: [
    argument('<service>', 'the service'),
    argument('<command...>', 'the command with its arguments'),
  ],
  options: execOptions(),
  examples: [
    ['serfnode compose exec web sh', 'a shell in the container'],
    ['serfnode compose exec -T db psql -U postgres < dump.sql', 'feed a file to a command'],
  ],
  passThrough: true,
  run: async (options, context) => {
    const { name, project } = await resolveProject(options, context, 'compose')
    const container = await findServiceContainer({ name, project }, options, context)
    return execInContainer(container, options, project?.source.variables ?? context.env, context)
  },
})
