// What the steps of moves, copies and handovers share on one host.

import type { Table } from '../../cluster/store/table.ts'
import { stableHash } from '../../lib/hash.ts'
import type { Logger } from '../../lib/log.ts'
import type { LocalReplicas } from '../../scheduler/claims.ts'
import { usesVolume } from '../../scheduler/custody/handovers.ts'
import {
  type DataVolume,
  EMPTY_CUSTODY,
  type HostCustody,
} from '../../scheduler/custody/records.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { getRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { custodyCodec } from '../../scheduler/records/kinds.ts'
import { isAtRest, type Slot } from '../../scheduler/slots.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { toTransferId } from '../../spec/service/volume-copies.ts'
import type { VolumeDriver } from './volume-driver.ts'

export type CustodyOptions = {
  self: string
  table: Table & { save(): Promise<void> }
  driver: VolumeDriver
  local(): Pick<LocalReplicas, 'containers' | 'volumes'> | undefined
  /** Milliseconds of a monotonic clock. */
  now(): number
  /** Requests a pass of the scheduler. */
  wake(): void
  log: Logger
  signal: AbortSignal
}

export type CustodyContext = ReturnType<typeof createCustodyContext>

export const createCustodyContext = (options: CustodyOptions) => {
  const { self, table, now } = options
  const waiters = new Map<(view: ClusterView) => void, number>()
  const own = (): HostCustody => getRecord(table, custodyCodec, self) ?? EMPTY_CUSTODY
  let idCount = 0

  /** Resolves to the next view that meets the condition. `what` follows "waiting for". */
  const until = (
    condition: (view: ClusterView) => boolean,
    { what, timeoutMs, signal }: { what: string; timeoutMs: number; signal: AbortSignal },
  ): Promise<ClusterView> =>
    new Promise((resolve, reject) => {
      const deadline = now() + timeoutMs
      const check = (view: ClusterView): void => {
        if (signal.aborted) reject(signal.reason)
        else if (condition(view)) resolve(view)
        else if (now() >= deadline)
          reject(new SchedulerError('conflict', `gave up waiting for ${what}`))
        else return
        waiters.delete(check)
      }
      waiters.set(check, deadline)
      options.wake()
    })

  return {
    ...options,
    own,
    until,
    edit: (change: (custody: HostCustody) => Partial<HostCustody>): void =>
      updateRecord(table, custodyCodec, self, { ...own(), ...change(own()) }),
    newId: (): string => toTransferId(table.now(), stableHash([self, table.index(), idCount++])),
    /** Returns the next deadline. */
    notify: (view: ClusterView): number => {
      for (const check of [...waiters.keys()]) check(view)
      return Math.min(...waiters.values())
    },
  }
}

/** Longer than the grace period of any usual service. */
const STOP_TIMEOUT_MS = 600_000

export const untilNoneRuns = (
  { until, local }: CustodyContext,
  isAwaited: (slot: Slot) => boolean,
  options: { what: string; signal: AbortSignal },
) =>
  until(
    ({ slots }) =>
      slots.filter(isAwaited).every((slot) => {
        const container = local()?.containers.get(slot.key)
        // A container that is not at rest may be about to start, so it has to be gone.
        return (
          !container ||
          (!container.isRunning &&
            (slot.run !== undefined ||
              slot.claimants.some(({ claim }) => isAtRest(claim, slot.service))))
        )
      }),
    { ...options, timeoutMs: STOP_TIMEOUT_MS },
  )

const usesAny = (slot: Slot, volumes: readonly DataVolume[]): boolean =>
  volumes.some((volume) => usesVolume(slot, volume))

/** A hold leaves a job running, so the services would be down for as long as it takes. */
export const untilJobsEnd = (
  context: CustodyContext,
  volumes: readonly DataVolume[],
  signal: AbortSignal,
) =>
  untilNoneRuns(context, (slot) => slot.run !== undefined && usesAny(slot, volumes), {
    what: 'a job that uses the volume',
    signal,
  })

export const untilStopped = (
  context: CustodyContext,
  volumes: readonly DataVolume[],
  signal: AbortSignal,
) =>
  untilNoneRuns(context, (slot) => usesAny(slot, volumes), { what: 'the services to stop', signal })
