import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { ChildControl } from '../../runtime/children/child-control.ts'
import { type SavedRole, saveRole } from '../node/saved-role.ts'
import type { StatusFile } from '../node/status.ts'

type NodeDrainOptions = {
  savedRole: SavedRole
  /** How long other nodes may keep using the service after its names are withdrawn. */
  drainMs: number
  childControl: Pick<ChildControl, 'start' | 'stop'>
  status: StatusFile
  /** Withdraws the service, or advertises it again once all children run. */
  update(isDrained: boolean): NodeAdvertisement
  republish(advertisement: NodeAdvertisement): Promise<void>
  /** Called after an undrain, when the children may start. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

/** Takes the node out of service while it stays in the cluster: its names go first, then its children. */
export const createNodeDrain = (options: NodeDrainOptions) => {
  const { savedRole, drainMs, childControl, status, update, republish, log, signal } = options
  const children = () => status.current().children
  let drained = savedRole.isDrained ?? false

  const setDrained = async (isDrained: boolean): Promise<void> => {
    drained = isDrained
    const saved = saveRole({ isDrained }).catch((error: unknown) => {
      log.warn(
        { error: describeError(error) },
        'could not save the drain state: a restart of this node will forget it',
      )
    })
    status.set({ phase: isDrained ? 'drained' : 'up' })
    // A withdrawal does not wait for the disk.
    if (!isDrained) await saved
    await Promise.all([republish(update(isDrained)), saved])
  }

  return {
    isDrained: (): boolean => drained,
    /** Resolves when all children have exited. */
    drain: async (): Promise<void> => {
      log.info({}, 'draining: withdrawing the service, then stopping the children')
      await setDrained(true)
      await pause(drainMs, signal)
      const running = children().filter(({ state }) => state === 'running' || state === 'paused')
      for (const { name } of [...running].reverse()) await childControl.stop(name)
      log.info({}, 'drained')
    },
    /** Resolves when all children have been started. */
    undrain: async (): Promise<void> => {
      log.info({}, 'undraining: starting the children')
      await setDrained(false)
      options.onChange()
      for (const { name, state } of children()) {
        if (state === 'stopped') await childControl.start(name)
      }
    },
  }
}
