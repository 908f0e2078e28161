// Plans the removal of a lost host, and asks the hosts of the copies whether they would take over.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { NodeError } from '../../../connect/api/node-error.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { pollUntil } from '../../../lib/time.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { HostView, PlacementView } from '../../../views/placement-view.ts'
import { type CheckedPromotion, checkPromotion } from '../../volumes/promote-copy.ts'
import { planRemoval, type RemovalEffect } from './plan-removal.ts'

export type RemovalPlan = {
  placement: PlacementView
  lost: HostView
  effects: RemovalEffect[]
  /** Those that can start now. */
  promotions: CheckedPromotion[]
}

/** Changes nothing. Throws CommandError if the host is no longer lost. */
export const checkRemoval = async (
  local: HostClient,
  { id, name }: HostView,
  promotes: boolean,
): Promise<RemovalPlan> => {
  const [placement, services] = await Promise.all([local.hosts(), local.services()])
  const lost = placement.hosts.find((host) => host.id === id)
  if (!lost) throw new CommandError('conflict', `another command has removed ${name}`)
  if (isHostReporting(lost)) throw new CommandError('conflict', `${name} has come back`)
  const promotions: CheckedPromotion[] = []
  const check = async (effect: RemovalEffect): Promise<RemovalEffect> => {
    if (effect.type !== 'promote') return effect
    try {
      promotions.push(await checkPromotion({ local, placement }, effect.copy))
      return effect
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      return endsWithRemoval(error, placement, lost)
        ? { ...effect, afterRemoval: true }
        : { ...effect, type: 'refused', reason: error.message, steps: error.steps }
    }
  }
  const effects: RemovalEffect[] = []
  for (const effect of planRemoval({ placement, services }, lost, promotes))
    effects.push(await check(effect))
  return { placement, lost, effects, promotions }
}

/** Only the lost host's vote is in the way. */
const endsWithRemoval = (
  refusal: CommandError,
  placement: PlacementView,
  lost: HostView,
): boolean => {
  if (!(refusal instanceof NodeError)) return false
  const voters = placement.hosts.filter(({ id, left }) => id !== lost.id && !left)
  const margin = 2 * voters.filter(isHostReporting).length - voters.length
  const { reason_code: code } = refusal.failure
  return (code === 'no-majority' && margin > 0) || (code === 'minority' && margin >= 0)
}

const REMOVAL_SYNC = { timeoutMs: 15_000, intervalMs: 300 }

/** The promotions that had to wait for the removal, once the hosts of their copies have heard of it. */
export const checkDeferredPromotions = async (
  local: HostClient,
  { effects, placement }: RemovalPlan,
): Promise<CheckedPromotion[]> => {
  const promotions: CheckedPromotion[] = []
  for (const effect of effects) {
    if (effect.type !== 'promote') continue
    const check = () => checkPromotion({ local, placement }, effect.copy)
    // The last attempt reports the refusal.
    const early = await pollUntil(() => check().catch(() => undefined), {
      ...REMOVAL_SYNC,
      signal: local.signal,
    })
    promotions.push(early ?? (await check()))
  }
  return promotions
}
