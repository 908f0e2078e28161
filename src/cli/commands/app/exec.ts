import { type ExecFlags, execInContainer } from '../../../operations/containers/exec-command.ts'
import { findExecContainer } from '../../../operations/containers/exec-target.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { argument, defineCommand } from '../../command.ts'
import { execOptions } from '../../options/exec.ts'
import { projectOptions } from '../../options/project.ts'

type ExecCommandOptions = ProjectOptions & ExecFlags & { service: string }

export const exec = defineCommand<ExecCommandOptions>({
  summary: 'run a command in a container of a service or role',
  description:
    'Runs the command in a running replica, or in a child of a node, on any machine of the cluster. For a role it takes the oldest node; --index chooses another, counting from the oldest. It gets a TTY if you run it from a terminal.',
  arguments: [
    argument(
      '<service>',
      'SERVICE, PROJECT/SERVICE, a replica such as web.2, a container name, or NODE or ROLE with an optional /CHILD',
    ),
    argument('<command...>', 'the command with its arguments'),
  ],
  options: [...projectOptions(), ...execOptions()],
  examples: [
    ['serfnode exec web sh', 'a shell in the container'],
    ['serfnode exec db psql -U postgres', 'options of the command need no --'],
  ],
  runsIn: 'anywhere',
  passThrough: true,
  run: async (options, context) =>
    execInContainer(await findExecContainer(options, context), options, context.env, context),
})
