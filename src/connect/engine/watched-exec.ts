// The output of an exec may rightly pause for long. It also pauses, and never ends, when dockerd or
// its containerd hangs. So the engine is checked while a command waits for its node.
import { setTimeout as delay } from 'node:timers/promises'
import type { Docker } from '../../drivers/docker/client.ts'
import { DockerError, isDockerError } from '../../drivers/docker/errors.ts'

type ExecStream = Awaited<ReturnType<Docker['execStream']>>
type ExecOptions = Parameters<Docker['execStream']>[1] & { signal: AbortSignal }

const CHECK_INTERVAL_MS = 10_000
/** In a row, so that a busy engine ends no command. */
const MAX_TIMEOUTS = 4

/** Like `execStream`, but the output fails with DockerError `timeout` if the engine hangs. */
export const watchedExec = async (
  docker: Pick<Docker, 'execStream' | 'version'>,
  id: string,
  options: ExecOptions,
  checkIntervalMs = CHECK_INTERVAL_MS,
): Promise<ExecStream> => {
  const hung = new AbortController()
  const signal = AbortSignal.any([options.signal, hung.signal])
  const { output, exitCode } = await docker.execStream(id, { ...options, signal })

  const watch = async (ended: AbortSignal): Promise<void> => {
    for (let timeouts = 0; timeouts < MAX_TIMEOUTS; ) {
      if (timeouts === 0) await delay(checkIntervalMs, undefined, { ref: false })
      if (ended.aborted) return
      // Unlike a ping, this needs containerd too. An engine that has exited ends the exec itself.
      const result: unknown = await docker.version().catch((error) => error)
      timeouts = isDockerError(result, 'timeout') ? timeouts + 1 : 0
    }
    hung.abort(new DockerError('timeout', 'wait for the node: its Docker engine does not answer'))
  }

  async function* watchedOutput(): ExecStream['output'] {
    const ended = new AbortController()
    void watch(ended.signal)
    try {
      yield* output
      hung.signal.throwIfAborted()
    } finally {
      ended.abort()
    }
  }

  return { output: watchedOutput(), exitCode }
}
