import { CliError } from '../../cli-error.ts'
import { argument, defineCommand } from '../../command.ts'
import {
  type ExecFlags,
  execInContainer,
  execOptions,
} from '../../services/containers/exec-command.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { selectReplicas } from '../../services/replicas.ts'

type ExecCommandOptions = ProjectOptions & ExecFlags & { service: string }

export const exec = defineCommand<ExecCommandOptions>({
  summary: 'run a command in a container of a service',
  description:
    'Runs the command in a running replica on any host. It gets a TTY if you run it from a terminal.',
  arguments: [
    argument('<service>', 'SERVICE, PROJECT/SERVICE, a replica such as web.2, or a container name'),
    argument('<command...>', 'the command with its arguments'),
  ],
  options: [...projectOptions(), ...execOptions()],
  examples: [
    ['serfnode exec web sh', 'a shell in the container'],
    ['serfnode exec db psql -U postgres', 'options of the command need no --'],
  ],
  runsIn: 'anywhere',
  passThrough: true,
  run: async (options, context) => {
    const { service, index } = options
    const replicas = await selectReplicas(service, options, context)
    const replica = replicas.find(({ isUp, number }) => isUp && number === (index ?? number))
    if (!replica) {
      const name = index === undefined ? service : `${service}.${index}`
      throw new CliError('conflict', `no container of ${name} is running`, {
        hint: 'see why with: serfnode ps',
      })
    }
    return execInContainer(replica, options, context.env, context)
  },
})
