// Creates and runs a one-off container on its host, in the foreground or the background.

import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { createContainerWithFiles, toFilesToWrite } from '../../runtime/files/container-files.ts'
import { runExecHooks } from '../../runtime/hooks/exec-hooks.ts'
import type { StreamingContext } from '../context.ts'
import { interceptSignals } from '../streams/intercept-signals.ts'
import { connectTerminal, forwardStdin, passOutput } from '../streams/terminal.ts'
import type { OneOff, oneOffContainer } from './one-off-container.ts'

const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const

/** Resolves to the id of the container. */
export const createOneOff = async (
  docker: Docker,
  { spec }: OneOff,
  { name, body, networks }: ReturnType<typeof oneOffContainer>,
): Promise<string> => {
  const files = toFilesToWrite(spec.files)
  const { Id } = await createContainerWithFiles(docker, name, body, files).catch((cause) => {
    if (!isDockerError(cause, 'conflict')) throw cause
    throw new CommandError('exists', `another container is named ${name}`, {
      hint: 'choose another --name, or remove that container',
    })
  })
  for (const { name, ...options } of networks) await docker.connectNetwork(name, Id, options)
  return Id
}

const runPostStart = (
  docker: Docker,
  id: string,
  { spec }: OneOff,
  signal: AbortSignal,
): Promise<void> => runExecHooks(docker, id, 'post_start', spec.hooks?.post_start ?? [], { signal })

export const runInBackground = async (
  docker: Docker,
  id: string,
  oneOff: OneOff,
  signal: AbortSignal,
): Promise<void> => {
  await docker.startContainer(id)
  await runPostStart(docker, id, oneOff, signal)
}

/** Starts the container with the caller's streams and signals, and resolves to its exit code. */
export const runInForeground = async (
  docker: Docker,
  id: string,
  oneOff: OneOff,
  context: StreamingContext,
): Promise<number> => {
  const { tty, interactive, autoRemove } = oneOff
  const { stdin, err, signal } = context
  const [{ output, input }, { exitCode }] = await Promise.all([
    docker.attachContainer(id, { stdin: interactive, tty, signal }),
    docker.watchExit(id, { condition: autoRemove ? 'removed' : 'next-exit', signal }),
  ])
  const passStreams = (): Promise<void> => {
    if (!tty && interactive) forwardStdin(stdin, input)
    if (!tty) return passOutput(output, context)
    const resize = (columns: number, rows: number) => docker.resizeContainer(id, columns, rows)
    const bytes = async function* () {
      for await (const { data } of output) yield data
    }
    return connectTerminal(
      { output: bytes(), input: interactive ? input : undefined, resize },
      context,
    )
  }
  await docker.startContainer(id)
  // On a terminal, SIGHUP means that the user is gone, and so ends this command.
  const names = stdin.isTTY ? FORWARDED_SIGNALS : [...FORWARDED_SIGNALS, 'SIGHUP' as const]
  const restoreSignals = interceptSignals(names, (name) => {
    docker.killContainer(id, name).catch(() => {
      // The container has just exited.
    })
  })
  // As in Compose, the command's exit code counts: a short one may end before its hooks can run.
  const hooks = runPostStart(docker, id, oneOff, signal).catch((error: unknown) => {
    if (!signal.aborted) warn(err, describeError(error))
  })
  try {
    const [code] = await Promise.all([exitCode(), passStreams(), hooks])
    return code
  } finally {
    restoreSignals()
    input.destroy()
  }
}
