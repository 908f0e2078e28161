// What `exec` and `compose exec` share: their options, and running the command.

import { Readable } from 'node:stream'
import { InvalidArgumentError, type Option } from 'commander'
import type { ExecProcess } from '../../../drivers/docker/api/exec.ts'
import { type CommandContext, listOption, option } from '../../command.ts'
import { connectTerminal, passOutput } from '../../input/terminal.ts'
import type { ReplicaContainer } from '../replicas.ts'

export type ExecFlags = {
  command: string[]
  detach?: boolean
  env?: string[]
  index?: number
  /** Both are on unless they are false. */
  interactive?: boolean
  tty?: boolean
  /** False after `--no-TTY`. */
  TTY?: boolean
  privileged?: boolean
  user?: string
  workdir?: string
}

const parseIndex = (text: string): number => {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('expected the number of a replica, from 1.')
}

export const indexOption = (): Option =>
  option('--index <number>', 'the number of the replica').argParser(parseIndex)

export const execOptions = (): Option[] => [
  option('-d, --detach', 'start the command and return'),
  listOption('-e, --env <variable>', 'set NAME=VALUE, or pass on NAME (may be repeated)'),
  indexOption(),
  option('-i, --interactive', 'pass on stdin, which is the default'),
  option('--no-interactive', 'do not pass on stdin'),
  option('-t, --tty', 'allocate a TTY if this is a terminal, which is the default'),
  option('-T, --no-tty', 'do not allocate a TTY'),
  option('--no-TTY', 'an older spelling of --no-tty').hideHelp(),
  option('--privileged', 'give the command all capabilities'),
  option('-u, --user <user>', 'run it as this user'),
  option('-w, --workdir <dir>', 'run it in this folder'),
]

type Variables = Readonly<Record<string, string | undefined>>

/** A name without a value takes ours. If we have none, the engine unsets the variable. */
const resolveVariable = (text: string, variables: Variables): string =>
  text.includes('=') || typeof variables[text] !== 'string' ? text : `${text}=${variables[text]}`

/** Runs the command in a container with the caller's streams, and resolves to its exit code. */
export const execInContainer = async (
  { docker, containerId }: Pick<ReplicaContainer, 'docker' | 'containerId'>,
  flags: ExecFlags,
  variables: Variables,
  context: CommandContext,
): Promise<number> => {
  const { command, env = [], user, workdir, privileged, interactive = true } = flags
  const { stdin, out, signal } = context
  const process: ExecProcess = {
    cmd: command,
    env: env.map((text) => resolveVariable(text, variables)),
    user,
    workingDir: workdir,
    privileged,
    signal,
  }
  if (flags.detach) {
    await docker.execDetached(containerId, process)
    return 0
  }
  const wantsTty = flags.tty !== false && flags.TTY !== false
  if (wantsTty && out.isTty && (stdin.isTTY || !interactive)) {
    const terminal = await docker.execTerminal(containerId, process)
    await connectTerminal({ ...terminal, input: interactive ? terminal.input : undefined }, context)
    return signal.aborted ? 130 : terminal.exitCode()
  }
  const { output, exitCode } = await docker.execStream(containerId, {
    ...process,
    ...(interactive && { stdin: Readable.from(stdin) }),
  })
  await passOutput(output, context)
  return signal.aborted ? 130 : exitCode()
}
