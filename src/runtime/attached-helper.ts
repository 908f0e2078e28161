// A helper container that is used through its standard input and output. The engine closes its input
// when this process disconnects or dies, and removes the container when it exits.

import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { ExecStream } from '../drivers/docker/api/exec.ts'
import type { Docker } from '../drivers/docker/client.ts'
import type { HostConfig } from '../drivers/docker/container-types.ts'
import { helperConfig } from '../drivers/docker/helpers/helper-config.ts'
import { createHelper, removeHelper } from '../drivers/docker/helpers/lifecycle.ts'
import { SerfnodeError } from '../lib/errors.ts'
import { LABEL } from './labels.ts'

/** The message is the first line that the helper has written to its standard error, unless it was `silent`. */
export class HelperError extends SerfnodeError<'helper' | 'silent'> {}

export type AttachedHelperSpec = {
  purpose: string
  /** The Serfnode image on that engine. */
  image: string
  command: readonly string[]
  /** By default it has no network and no capabilities. */
  host?: HostConfig
}

export type AttachedHelper = {
  id: string
  input: Duplex
  /** Must be consumed. At its end it throws HelperError, unless the helper has exited with 0. */
  output: AsyncIterable<Buffer>
  /** Ends its input, and leaves it to exit by itself. */
  detach(): void
  /** Kills and removes the helper, if it still runs. */
  close(): Promise<void>
}

const MAX_ERROR_LENGTH = 500

export const startAttachedHelper = async (
  docker: Docker,
  { purpose, image, command, host }: AttachedHelperSpec,
  signal: AbortSignal,
): Promise<AttachedHelper> => {
  const name = `serfnode-${purpose}-${randomBytes(4).toString('hex')}`
  const config = helperConfig({
    Image: image,
    User: '0:0',
    Entrypoint: [...command],
    Labels: { [LABEL.helper]: purpose },
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      NetworkMode: 'none',
      AutoRemove: true,
      SecurityOpt: ['label=disable'],
      LogConfig: { Type: 'none' },
      ...host,
    },
  })
  const id = await createHelper(docker, { name, config })
  const closed = new AbortController()
  const options = { signal: AbortSignal.any([signal, closed.signal]) }
  const close = async (): Promise<void> => {
    closed.abort()
    await removeHelper(docker, id).catch(() => {
      // It exits at the end of its input.
    })
  }
  try {
    const { input, output } = await docker.attachContainer(id, {
      ...options,
      stdin: true,
      tty: false,
    })
    // A write to a helper that has exited fails, and `output` then says why.
    input.on('error', () => {})
    const exit = await docker.watchExit(id, { ...options, condition: 'removed' })
    await docker.startContainer(id)
    const detach = (): void => closed.abort()
    return { id, input, output: readStdout({ output, ...exit }, purpose), detach, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Runs a helper that needs no input to its end, and resolves to its output. */
export const runAttachedHelper = async (
  docker: Docker,
  spec: AttachedHelperSpec,
  signal: AbortSignal,
): Promise<string> => {
  const { output, close } = await startAttachedHelper(docker, spec, signal)
  return text(output).finally(close)
}

/** Throws HelperError at the end, unless the process has exited with 0. */
export async function* readStdout(
  { output, exitCode }: ExecStream,
  name: string,
): AsyncGenerator<Buffer> {
  let stderr = ''
  try {
    for await (const { stream, data } of output) {
      if (stream === 'stdout') yield data
      else stderr = `${stderr}${data}`.slice(0, MAX_ERROR_LENGTH)
    }
    const code = await exitCode()
    if (code !== 0) throw new HelperError('silent', `${name} exited with code ${code}`)
  } catch (error) {
    // A process that fails before it has read its input also breaks the connection.
    const [reason] = stderr.trim().split('\n')
    throw reason ? new HelperError('helper', reason) : error
  }
}
