// A user's stop or restart of a member waits for the other members, as an update does.

import { pollUntil } from '../lib/time.ts'
import { SchedulerError } from '../scheduler/desired-state.ts'
import { checkSpareMember, WAIT_OR_OVERRIDE } from '../scheduler/members/member-edits.ts'
import { mayStop } from '../scheduler/members/planned-stops.ts'
import type { HostState } from './host-state.ts'

/** Longer than it takes to notice a dead host, so that the refusal can name its member. */
const WAIT = { timeoutMs: 10_000, intervalMs: 100 }

/** Throws SchedulerError if the service cannot spare the member. */
export const stopMember = async (
  key: string,
  stop: () => Promise<void>,
  {
    state,
    step,
    now,
    signal,
  }: { state: HostState; step(): void; now(): number; signal: AbortSignal },
): Promise<void> => {
  const findSlot = () => state.view?.slots.find((slot) => slot.key === key)
  state.manualStops ??= new Set()
  state.manualStops.add(key)
  try {
    step()
    const isAgreed = async (): Promise<boolean> => {
      const slot = findSlot()
      return !slot || !state.view || mayStop(slot, state.view)
    }
    if (await pollUntil(isAgreed, { ...WAIT, signal, now })) return await stop()
    const slot = findSlot()
    const reason = slot && state.view && checkSpareMember(slot, state.view)
    throw new SchedulerError(
      'conflict',
      reason || `another member is about to stop, or its host does not answer; ${WAIT_OR_OVERRIDE}`,
    )
  } finally {
    state.manualStops.delete(key)
    step()
  }
}
