// This host's part of each handover: the new host installs the data, and then the old one sets its own aside.

import { findOpenHandover, isDoneOn } from '../../scheduler/custody/handovers.ts'
import type { DataVolume, Handover } from '../../scheduler/custody/records.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { handoverCodec, handoverDoneCodec, volumeCodec } from '../../scheduler/records/kinds.ts'
import { volumeKey } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { type CustodyContext, untilStopped } from './custody-context.ts'

export type HandoverDuty = { handover: Handover; volumes: readonly DataVolume[] }

const OBSERVE_TIMEOUT_MS = 90_000

export const listDuties = ({ self, state }: ClusterView): HandoverDuty[] =>
  state.custody.handovers.flatMap((handover) => {
    const volumes = handover.volumes.filter(
      ({ name }) => findOpenHandover(state, name, self) === handover,
    )
    const isDue = handover.to === self || isDoneOn(state, handover, handover.to)
    return isDue && volumes.length > 0 ? { handover, volumes } : []
  })

export const performDuty = async (
  context: CustodyContext,
  { handover, volumes }: HandoverDuty,
  signal: AbortSignal,
): Promise<void> => {
  const { self, table, driver } = context
  const unknown = handoverCodec.findUnknown(handover)
  if (unknown) {
    const message = `this host's Serfnode is too old for ${unknown} of the handover`
    throw new SchedulerError('conflict', message, {
      steps: [{ text: 'run', command: 'serfnode upgrade' }],
    })
  }
  const isHolder = handover.to === self
  // Otherwise a power cut would leave renamed volumes, and no record of why.
  await table.save()
  await untilStopped(context, volumes, signal)
  for (const { name } of volumes)
    await (isHolder ? driver.install : driver.setAside)(handover, name)
  // The scheduler would take a volume that it has not seen yet for a lost one.
  const isObserved = (): boolean => {
    const { names, mounts = [] } = context.local()?.volumes ?? {}
    return volumes.every(
      ({ name }) => names?.has(name) === isHolder && !mounts.some((mount) => mount.name === name),
    )
  }
  await context.until(isObserved, { what: 'the engine', timeoutMs: OBSERVE_TIMEOUT_MS, signal })
  for (const { service, ...volume } of volumes) {
    const record =
      isHolder && service ? { ...volume, service, host: self, state: 'used' as const } : undefined
    updateRecord(table, volumeCodec, volumeKey(self, volume.name), record)
  }
  updateRecord(table, handoverDoneCodec, `${handover.id}/${self}`, { at: table.now() })
  await table.save()
}
