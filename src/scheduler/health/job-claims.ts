// A job runs again where it ran last. These are the cases in which that host should not get it.

import { HOST_FAULTS } from '../../spec/task/host-fault.ts'
import { hasCode } from '../../spec/task/reason-code.ts'
import type { Slot } from '../slots.ts'
import { type ClusterState, serviceRevision } from '../state.ts'
import { isDegraded, isLowOnDisk } from './host-health.ts'
import type { Rejection } from './records.ts'

/**
 * The state in which to place the next runs: without the claims of ended runs on hosts that are
 * degraded, are low on disk, or could not start them. `slots` describe the last runs.
 */
export const withoutUnfitJobClaims = (
  state: ClusterState,
  slots: readonly Slot[],
): ClusterState => {
  const hosts = new Map(state.hosts)
  for (const slot of slots) {
    const { run, key, serviceKey } = slot
    const host = run?.host === undefined ? undefined : hosts.get(run.host)
    if (!run?.host || !host || run.record?.endedAt === undefined) continue
    const rejection = toRejection(slot, state)
    if (!rejection && !isDegraded(state, run.host) && !isLowOnDisk(state, run.host)) continue
    const { [key]: _, ...claims } = host.claims
    const rejections = { ...host.rejections, ...(rejection && { [serviceKey]: rejection }) }
    hosts.set(run.host, { ...host, claims, rejections })
  }
  return { ...state, hosts }
}

/** A host records the failed start of a job in its run log, and not as a rejection. */
const toRejection = ({ run, serviceKey }: Slot, state: ClusterState): Rejection | undefined => {
  const { startedAt, reason = '', endedAt: at = 0 } = run?.record ?? {}
  const fault = startedAt === 0 && HOST_FAULTS.find((each) => hasCode(run?.record, each))
  const service = state.services.get(serviceKey)
  if (!fault || !service) return undefined
  const { version } = service.spec
  return { version, revision: serviceRevision(service), fault, reason, at, isObservable: false }
}
