// Runs the hook `after` of a copy that has ended without it, as by a power cut.
import { splitServiceKey } from '../../lib/replica-key.ts'
import { findStandbyPolicy } from '../../scheduler/custody/data-unit.ts'
import { findHolder, usesVolume } from '../../scheduler/custody/handovers.ts'
import { type DataVolume, volumeNames } from '../../scheduler/custody/records.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { CustodyContext } from './custody-context.ts'
import { overlap } from './plan-standby.ts'
import type { SnapshotRequest } from './volume-driver.ts'
import type { VolumeTask } from './volume-tasks.ts'

export const createHookJournal = (
  { edit, own, table }: CustodyContext,
  volumes: readonly DataVolume[],
): SnapshotRequest['hookJournal'] => {
  const listOthers = () => (own().owedHooks ?? []).filter((each) => !overlap(each, volumes))
  return {
    open: () => {
      edit(() => ({ owedHooks: [...listOthers(), volumes] }))
      return table.save()
    },
    close: () => edit(() => ({ owedHooks: listOthers() })),
  }
}

/** A task for each owed hook whose service runs. Forgets the hooks that no longer apply on this host. */
export const planOwedHooks = (context: CustodyContext, view: ClusterView): VolumeTask[] =>
  (context.own().owedHooks ?? []).flatMap((volumes) => {
    const [names, { close }] = [volumeNames(volumes), createHookJournal(context, volumes)]
    const { hook } = findStandbyPolicy(view.state, volumes) ?? {}
    if (
      !hook?.after ||
      names.some((name) => (findHolder(view.state, name) ?? view.self) !== view.self)
    ) {
      close()
      return []
    }
    const isRunning = view.slots.some(
      (slot) =>
        splitServiceKey(slot.serviceKey)[1] === hook.service &&
        volumes.some((volume) => usesVolume(slot, volume)) &&
        context.local()?.containers.get(slot.key)?.isRunning,
    )
    const run = () => context.driver.runAfterHook(names, hook).then(close)
    return isRunning ? { key: `after ${names}`, volumes: names, run } : []
  })
