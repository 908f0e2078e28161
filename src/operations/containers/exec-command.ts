import { Readable } from 'node:stream'
import type { ExecProcess } from '../../drivers/docker/api/exec.ts'
import type { StreamingContext } from '../context.ts'
import { connectTerminal, passOutput } from '../streams/terminal.ts'
import type { ReplicaContainer } from './replicas.ts'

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

type Variables = Readonly<Record<string, string | undefined>>

/** A name without a value takes ours. If we have none, the engine unsets the variable. */
const resolveVariable = (text: string, variables: Variables): string =>
  text.includes('=') || typeof variables[text] !== 'string' ? text : `${text}=${variables[text]}`

/** Runs the command in a container with the caller's streams, and resolves to its exit code. */
export const execInContainer = async (
  { docker, containerId }: Pick<ReplicaContainer, 'docker' | 'containerId'>,
  flags: ExecFlags,
  variables: Variables,
  context: StreamingContext,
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
