import { Readable } from 'node:stream'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, listOption, option } from '../../command.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { selectReplicas } from '../../services/replicas.ts'

type ExecCommandOptions = ProjectOptions & {
  service: string
  command: string[]
  env?: string[]
  user?: string
  tty: boolean
}
type ExecRequest = { cmd: string[]; env: string[]; user?: string; signal: AbortSignal }

/**
 * Connects the local terminal to the remote one in raw mode, so each key is sent as it is pressed.
 */
const execWithTty = async (
  docker: Docker,
  id: string,
  request: ExecRequest,
  { stdin, out }: CommandContext,
): Promise<number> => {
  const { output, input, resize, exitCode } = await docker.execTerminal(id, request)
  const syncSize = (): void => {
    const { columns = 80, rows = 24 } = process.stdout
    resize(columns, rows).catch(() => {
      // The command has just exited.
    })
  }
  const forwardStdin = async (): Promise<void> => {
    for await (const bytes of stdin) input.write(bytes)
    input.end()
  }
  stdin.setRawMode?.(true)
  process.stdout.on('resize', syncSize)
  try {
    syncSize()
    void forwardStdin()
    for await (const data of output) await out.pass(data)
  } finally {
    stdin.setRawMode?.(false)
    process.stdout.off('resize', syncSize)
  }
  return exitCode()
}

const execWithPipes = async (
  docker: Docker,
  id: string,
  request: ExecRequest,
  { stdin, out, err }: CommandContext,
): Promise<number> => {
  const { output, exitCode } = await docker.execStream(id, {
    ...request,
    ...(stdin.isTTY ? {} : { stdin: Readable.from(stdin) }),
  })
  for await (const { stream, data } of output) await (stream === 'stdout' ? out : err).pass(data)
  return exitCode()
}

export const exec = defineCommand<ExecCommandOptions>({
  summary: 'run a command in a container of a service',
  description:
    'Runs the command in a running replica on any host. It gets a TTY if you run it from a terminal.',
  arguments: [
    argument('<service>', 'SERVICE, PROJECT/SERVICE, a replica such as web.2, or a container name'),
    argument('<command...>', 'the command with its arguments'),
  ],
  options: [
    ...projectOptions(),
    listOption('-e, --env <variable>', 'set a variable, NAME=VALUE (may be repeated)'),
    option('-u, --user <user>', 'run it as this user'),
    option('-T, --no-tty', 'do not allocate a TTY'),
  ],
  examples: [
    ['serfnode exec web sh', 'a shell in the container'],
    ['serfnode exec db psql -U postgres', 'options of the command need no --'],
  ],
  runsIn: 'anywhere',
  passThrough: true,
  run: async ({ service, command, env = [], user, tty, ...options }, context) => {
    const replicas = await selectReplicas([service], options, context)
    const replica = replicas.find(({ isUp }) => isUp)
    if (!replica) {
      throw new CliError('conflict', `no container of ${service} is running`, {
        hint: 'see why with: serfnode ps',
      })
    }
    const { signal, stdin, out } = context
    const request: ExecRequest = { cmd: command, env, ...(user !== undefined && { user }), signal }
    const isTerminal = tty && stdin.isTTY === true && out.isTty
    return (isTerminal ? execWithTty : execWithPipes)(
      replica.docker,
      replica.containerId,
      request,
      context,
    )
  },
})
