// What becomes of the replicas of a degraded host, which can neither start nor stop a container.

import type { Advice } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import { updateOrder } from '../../spec/service/service-spec.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { Claimant } from '../claim-precedence.ts'
import { isBoundByQuorum, isHeldByData } from '../groups/namespace-groups.ts'
import { isInProgress } from '../jobs/run-status.ts'
import { isDown, isFenced } from '../liveness.ts'
import { isAtRest, isUpToDate, type Slot } from '../slots.ts'
import { type ClusterState, hostName } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { isDegraded } from './host-health.ts'

type HealthView = Pick<ClusterView, 'state' | 'liveness'>

/** The replica no longer answers on its degraded host, or that host has failed to start it for long. */
export const isStalled = (key: string, { host, claim }: Claimant, state: ClusterState): boolean => {
  const fault = state.hosts.get(host)?.engineFault
  if (!fault) return false
  return fault.silent.includes(key) || (fault.isLasting && claim.report?.serves === undefined)
}

/** The replica may run on two hosts while it moves. */
export const mayOverlap = (slot: Slot): boolean =>
  !isBoundByQuorum(slot) && updateOrder(slot.service.spec) === 'start-first'

/**
 * Whether a replica that must not overlap has to wait for this other claimant's container. Closed
 * ports do not prove that a program has ended, and a degraded host cannot fence itself.
 */
export const mayStillRun = (slot: Slot, other: Claimant, { state, liveness }: HealthView) => {
  const needsFencing = isBoundByQuorum(slot) && !isHeldByData(slot)
  const isAway = (needsFencing ? isFenced : isDown)(liveness.get(other.host))
  if (!isDegraded(state, other.host)) return !isAway
  if (slot.run) {
    // The claimant lacks the report of an earlier run.
    const { report } = state.hosts.get(other.host)?.claims[slot.key] ?? {}
    return !isAway && !isFinalState(report?.status.state)
  }
  return isBoundByQuorum(slot) || !(isAway || isStalled(slot.key, other, state))
}

/** Undefined if the slot waits for no degraded host, or not yet for long. */
export const explainEngineWait = (slot: Slot, view: HealthView): Advice | undefined => {
  const hostId = slot.run ? findAwaitedRunHost(slot, view) : findAwaitedHost(slot, view)
  if (hostId === undefined) return undefined
  const wait = describeEngineWait(hostId, view)
  return { ...wait, text: `${wait.text}${explainStay(slot)}` }
}

export const describeEngineWait = (hostId: string, { state, liveness }: HealthView): Advice => {
  const name = hostName(state, hostId)
  if (!isDown(liveness.get(hostId)))
    return { text: `waits for ${name}, whose Docker engine does not answer` }
  return {
    text: `waits for ${name}, whose Docker engine did not answer when it was last seen`,
    steps: [
      {
        text: 'if it is gone for good, give up its data',
        command: `serfnode host rm ${shellQuote(name)}`,
      },
    ],
  }
}

/** A host that is down cannot report that its fault lasts. */
export const hasLastingFault = (hostId: string, { state, liveness }: HealthView): boolean => {
  const fault = state.hosts.get(hostId)?.engineFault
  return fault !== undefined && (fault.isLasting || isDown(liveness.get(hostId)))
}

const findAwaitedRunHost = (slot: Slot, view: HealthView): string | undefined => {
  const { run } = slot
  if (!run?.host || !isInProgress(run.state)) return undefined
  return hasLastingFault(run.host, view) ? run.host : findAwaitedRival(slot, view)
}

const findAwaitedHost = (slot: Slot, view: HealthView): string | undefined => {
  const { key, owner, target, service } = slot
  if (!owner || target || isAtRest(owner.claim, service)) return undefined
  if (isStalled(key, owner, view.state)) return owner.host
  if (isUpToDate(slot)) return undefined
  if (hasLastingFault(owner.host, view)) return owner.host
  const awaitsRivals = owner.claim.phase === 'pending' && !mayOverlap(slot)
  return awaitsRivals ? findAwaitedRival(slot, view) : undefined
}

const findAwaitedRival = (slot: Slot, view: HealthView): string | undefined =>
  slot.claimants.find(
    (other) => hasLastingFault(other.host, view) && mayStillRun(slot, other, view),
  )?.host

const explainStay = (slot: Slot): string => {
  if (slot.run) return '; a job is never started twice'
  if (isHeldByData(slot)) return '; its data is there'
  return isBoundByQuorum(slot) ? '; it must not run twice (on_cut: majority)' : ''
}
