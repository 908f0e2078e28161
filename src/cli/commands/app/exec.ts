import { Readable } from 'node:stream'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, listOption, option } from '../../command.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { selectReplicas } from '../../services/replicas.ts'

type Options = ProjectOptions & {
  service: string
  command: string[]
  env?: string[]
  user?: string
  tty: boolean
}
type Run = { cmd: string[]; env: string[]; user?: string; signal: AbortSignal }

/** Both terminals become one: each key goes there as it is pressed. */
const inTerminal = async (
  docker: Docker,
  id: string,
  run: Run,
  { stdin, out }: CommandContext,
): Promise<number> => {
  const { output, input, resize, exitCode } = await docker.execTerminal(id, run)
  const fit = (): void => {
    const { columns = 80, rows = 24 } = process.stdout
    resize(columns, rows).catch(() => {
      // It has just ended.
    })
  }
  const typing = async (): Promise<void> => {
    for await (const bytes of stdin) input.write(bytes)
    input.end()
  }
  stdin.setRawMode?.(true)
  process.stdout.on('resize', fit)
  try {
    fit()
    void typing()
    for await (const data of output) await out.pass(data)
  } finally {
    stdin.setRawMode?.(false)
    process.stdout.off('resize', fit)
  }
  return exitCode()
}

const plain = async (
  docker: Docker,
  id: string,
  run: Run,
  { stdin, out, err }: CommandContext,
): Promise<number> => {
  const { output, exitCode } = await docker.execStream(id, {
    ...run,
    ...(stdin.isTTY ? {} : { stdin: Readable.from(stdin) }),
  })
  for await (const { stream, data } of output) await (stream === 'stdout' ? out : err).pass(data)
  return exitCode()
}

export const exec = defineCommand<Options>({
  summary: 'run a command in a container of a service',
  description:
    'The command runs in a replica that is up, on any host. It gets a TTY if you run it from a terminal.',
  arguments: [
    argument(
      '<service>',
      'a service, PROJECT/SERVICE, a replica such as web.2, or the name of a container',
    ),
    argument('<command...>', 'the command with its arguments'),
  ],
  options: [
    ...projectOptions(),
    listOption('-e, --env <variable>', 'set a variable, NAME=VALUE (may be repeated)'),
    option('-u, --user <user>', 'run it as this user'),
    option('-T, --no-tty', 'without a terminal'),
  ],
  examples: [
    ['serfnode exec web sh', 'a shell in the container'],
    ['serfnode exec db psql -U postgres', 'options of the command need no --'],
  ],
  place: 'anywhere',
  passesOn: true,
  run: async ({ service, command, env = [], user, tty, ...options }, context) => {
    const found = await selectReplicas([service], options, context)
    const replica = found.find(({ isUp }) => isUp)
    if (!replica) {
      throw new CliError('conflict', `no container of ${service} runs`, {
        hint: 'see why with: serfnode ps',
      })
    }
    const { signal, stdin, out } = context
    const run: Run = { cmd: command, env, ...(user !== undefined && { user }), signal }
    const isTerminal = tty && stdin.isTTY === true && out.isTty
    return (isTerminal ? inTerminal : plain)(replica.docker, replica.containerId, run, context)
  },
})
