import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { pause } from '../../lib/time.ts'

const PROBE_INTERVAL_MS = 5_000
const MAX_SILENCE_MS = 30_000

/**
 * An idle stream from a host that is cut off never ends. Rejects once the engine has not answered
 * for long, and resolves on abort.
 */
export const watchConnection = async (
  { docker, name }: { docker: Pick<Docker, 'version'>; name: string },
  signal: AbortSignal,
): Promise<void> => {
  for (
    let failingSince: number | undefined;
    !signal.aborted;
    await pause(PROBE_INTERVAL_MS, signal)
  ) {
    const probedAt = performance.now()
    try {
      await docker.version()
      failingSince = undefined
    } catch (cause) {
      failingSince ??= probedAt
      if (performance.now() - failingSince >= MAX_SILENCE_MS) throw lostConnection(name, cause)
    }
  }
}

export const lostConnection = (hostName: string, cause: unknown): CommandError =>
  new CommandError('failed', `lost the connection to ${hostName}, so the exit code is unknown`, {
    cause,
  })
