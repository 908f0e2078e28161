// Makes consistent copies of this host's volumes.

import {
  type DataVolume,
  type StandbySeries,
  volumeNames,
} from '../../scheduler/custody/records.ts'
import type { Consistency } from '../../spec/service/standby.ts'
import { type CustodyContext, untilJobsEnd, untilStopped } from './custody-context.ts'
import type { SnapshotRequest } from './volume-driver.ts'

export const toSnapshotRequest = (
  context: CustodyContext,
  { id, volumes }: { id: string; volumes: readonly DataVolume[] },
  method: Consistency,
  signal: AbortSignal,
): SnapshotRequest => {
  const names = volumeNames(volumes)
  const whileStopped: SnapshotRequest['whileStopped'] = async (work) => {
    await untilJobsEnd(context, volumes, signal)
    context.edit(({ stopped }) => ({ stopped: [...stopped, ...names] }))
    try {
      await untilStopped(context, volumes, signal)
      await work()
    } finally {
      context.edit(({ stopped }) => ({ stopped: stopped.filter((name) => !names.includes(name)) }))
    }
  }
  return { id, volumes: names, method, whileStopped }
}

export const updateSeries = (
  { edit }: CustodyContext,
  id: string,
  changes: Partial<StandbySeries>,
): void =>
  edit(({ standbys }) => ({
    standbys: standbys.map((each) => (each.id === id ? { ...each, ...changes } : each)),
  }))

export const sendCopy = async (
  context: CustodyContext,
  series: StandbySeries & { to: string },
  method: Consistency,
  signal: AbortSignal,
): Promise<void> => {
  // After a power cut, this host must know that the other one may have taken over.
  if (!series.copy) await context.table.save()
  const request = toSnapshotRequest(context, series, method, signal)
  const copy = await context.driver.sendCopy({ ...request, to: series.to }, signal)
  updateSeries(context, series.id, { copy, error: undefined })
}
