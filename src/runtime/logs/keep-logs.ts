// Makes every removal by a host save the container's log. The rest of this folder loads at the first one.
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import type { LogKeeper, LogKeeperOptions } from './log-keeper.ts'

/**
 * A removal waits for the first line at most this long, and not for the others or for the disk. An
 * overloaded engine takes several seconds to open a log.
 */
const MAX_WAIT_MS = 8_000

export const keepLogs = (
  options: LogKeeperOptions & { log: Pick<Logger, 'warn'>; signal: AbortSignal },
) => {
  const { log, signal } = options
  let keeper: Promise<LogKeeper> | undefined
  const open = (): Promise<LogKeeper> =>
    (keeper ??= import('./log-keeper.ts').then(({ createLogKeeper }) => createLogKeeper(options)))

  const save = async (id: string, onOpened: () => void): Promise<void> => {
    try {
      const container = await inspectIfExists(options.docker, id)
      const isOfService = [LABEL.replica, LABEL.initOf].some((key) => container?.Config.Labels[key])
      if (container && isOfService) await (await open()).save(container, onOpened)
    } catch (error) {
      const fields = { container: id.slice(0, 12), error: describeError(error) }
      log.warn(fields, 'could not save the log of a removed container')
    }
  }

  return {
    open,
    /** The same engine, with a `removeContainer` that saves logs. */
    savingOn: <Engine extends Pick<RuntimeDocker, 'removeContainer'>>(docker: Engine): Engine => ({
      ...docker,
      removeContainer: async (...request: Parameters<RuntimeDocker['removeContainer']>) => {
        const opened = createWaker()
        void save(request[0], opened.now).then(opened.now)
        await opened.next(MAX_WAIT_MS, signal)
        await docker.removeContainer(...request)
      },
    }),
  }
}
