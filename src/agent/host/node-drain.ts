import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { ChildControl } from '../../runtime/children/child-control.ts'
import { type SavedRole, saveRole } from '../node/saved-role.ts'
import type { StatusFile } from '../node/status.ts'

export type NodeDrainOptions = {
  kept: SavedRole
  /** How long others go on using the service after its names are gone, in ms. */
  drainMs: number
  childControl: Pick<ChildControl, 'start' | 'stop'>
  status: StatusFile
  /** Hides the service, or shows it again when all children run. */
  update(isDrained: boolean): NodeAdvertisement
  republish(facts: NodeAdvertisement): Promise<void>
  /** The children may start. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

/** Takes the node out of use while it stays in the cluster: its names go first, then its children. */
export const createNodeDrain = (options: NodeDrainOptions) => {
  const { kept, drainMs, childControl, status, update, republish, log, signal } = options
  const children = () => status.current().children
  let isNow = kept.isDrained ?? false

  const set = async (isDrained: boolean): Promise<void> => {
    isNow = isDrained
    await saveRole({ isDrained }).catch((error: unknown) => {
      log.warn(
        { error: describeError(error) },
        'could not save the drain state: a restart of this node will forget it',
      )
    })
    status.set({ phase: isDrained ? 'drained' : 'up' })
    await republish(update(isDrained))
  }

  return {
    isDrained: (): boolean => isNow,
    /** Resolves when all children have ended. */
    drain: async (): Promise<void> => {
      log.info({}, 'draining: the service is hidden, then the children are stopped')
      await set(true)
      await pause(drainMs, signal)
      const running = children().filter(({ state }) => state === 'running' || state === 'paused')
      for (const { name } of [...running].reverse()) await childControl.stop(name)
      log.info({}, 'drained')
    },
    /** Resolves when all children are started. */
    undrain: async (): Promise<void> => {
      log.info({}, 'in use again: the children are started')
      await set(false)
      options.onChange()
      for (const { name, state } of children()) {
        if (state === 'stopped') await childControl.start(name)
      }
    },
  }
}

export type NodeDrain = ReturnType<typeof createNodeDrain>
