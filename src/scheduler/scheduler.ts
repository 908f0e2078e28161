// The scheduler of one host. Each pass decodes the replicated table, finds which hosts are up
// (`liveness.ts`), chooses a host for every replica (`choose-host.ts`), and advances this host's
// claims (`claims.ts`), its runs of jobs (`jobs/run-log.ts`), all rollouts (`rollout.ts`), their
// history (`releases/`) and the addresses (`addresses/`). Its only side effect is writing to the
// table.

import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../cluster/store/table.ts'
import { projectOfKey } from '../lib/replica-key.ts'
import { repairAddresses } from './addresses/repair.ts'
import { advanceSlices } from './addresses/slices.ts'
import { placeReplicas } from './choose-host.ts'
import {
  advanceClaims,
  type LocalReplicas,
  suspendAfterRestart,
  syncWithContainers,
} from './claims.ts'
import { recordDataUse, recordNewFolders } from './data-locality.ts'
import { createFencingTracker } from './fencing.ts'
import { toPublishedRecord } from './health/host-health.ts'
import { advanceRejections } from './health/rejections.ts'
import { isRemovedHost, isRemovedMember, withoutCluster } from './host-removal.ts'
import { advanceRunLogs } from './jobs/run-log.ts'
import { withRunOutcomes } from './jobs/run-reports.ts'
import { createLivenessTracker, type ObservedMember } from './liveness.ts'
import { findLostEdits } from './lost-edits.ts'
import { withStopRequests } from './members/planned-stops.ts'
import { withPrimaryTimes } from './members/primary.ts'
import { putRecord } from './records/define-record.ts'
import { hostCodec, noticeCodec, runLogCodec, serviceCodec, volumeCodec } from './records/kinds.ts'
import { dropObsoleteRunLogs } from './records/retention.ts'
import { createStateReader } from './records/state-reader.ts'
import { updateHistories } from './releases/update-histories.ts'
import { advanceRollouts } from './rollout.ts'
import {
  type Claims,
  type ClusterState,
  type HostFacts,
  type HostRecord,
  hostName,
} from './state.ts'
import { withSuccessors } from './successors.ts'
import type { ClusterView } from './view.ts'
import { createVolumeTracker } from './volumes/volume-records.ts'

/** Long enough for a pending claim to reach all hosts. */
const CLAIM_SETTLE_MS = 600
/** Enough to create a claim, activate it and complete the rollout of its service. */
const MAX_PASSES = 5

type SchedulerOptions = {
  /** The id of this host. */
  self: string
  table: Table
  /** The node was configured to join a cluster. */
  hasPeer: boolean
}

type SchedulerInput = {
  facts: HostFacts
  local: LocalReplicas
  members: readonly ObservedMember[]
  /** Milliseconds of a monotonic clock. */
  now: number
  /** Unix ms. */
  clock: number
}

/** Returns the function to call after every change, and again at the `wakeAt` that it returns. */
export const createScheduler = ({ self, table, hasPeer }: SchedulerOptions) => {
  const decodeState = createStateReader(table)
  const trackLiveness = createLivenessTracker({ self, hasPeer, hasSynced: table.hasSynced })
  const trackFencing = createFencingTracker()
  const settleTimers = createSettleTimers()
  let lastState = decodeState()
  const trackVolumes = createVolumeTracker(lastState, self)
  const savedClaims = lastState.hosts.get(self)?.claims ?? {}
  let dataUsedAt = lastState.hosts.get(self)?.dataUsedAt ?? {}
  let slices = lastState.hosts.get(self)?.slices ?? {}
  let rejections = lastState.hosts.get(self)?.rejections ?? {}
  let lastClaims: Claims | undefined

  const publishNotice = (name: string, text: string, at: number): void =>
    putRecord(table, noticeCodec, name, { text, at })

  const readState = (clock: number): ClusterState => {
    const state = decodeState()
    for (const { serviceKey, text } of findLostEdits(lastState, state)) {
      publishNotice(`overruled/${serviceKey}`, text, clock)
    }
    lastState = state
    return isRemovedHost(state, self) ? withoutCluster(state) : state
  }

  /** The view has this host's current record in place of the one in the table. */
  const observe = ({ facts, local, members, now, clock }: SchedulerInput) => {
    const stored = readState(clock)
    const claims = lastClaims ?? suspendAfterRestart(savedClaims, local)
    const reports = local.reports && withRunOutcomes(local.reports, stored, self)
    const record: HostRecord = {
      ...facts,
      isSyncing: true,
      dataUsedAt,
      ...(Object.keys(slices).length > 0 && { slices }),
      claims: syncWithContainers(claims, { ...local, reports }, stored),
    }
    const state = { ...stored, hosts: new Map(stored.hosts).set(self, record) }
    rejections = advanceRejections(rejections, record, state, clock)
    if (Object.keys(rejections).length > 0) record.rejections = rejections
    const peers = members.filter((member) => !isRemovedMember(state, member))
    const presence = trackLiveness(state, peers, now, clock)
    const { liveness, wakeAt } = trackFencing(state, presence.liveness, now)
    record.isSyncing = presence.isSyncing && !isRemovedHost(state, self)
    const unknownProjects = [...local.containers.keys()]
      .map((key) => projectOfKey(key))
      .filter((project) => !state.projects.has(project))
    const slots = withSuccessors(placeReplicas(state, liveness), presence.silent, {
      state,
      liveness,
    })
    const view: ClusterView = { self, state, liveness, slots, unknownProjects }
    return { view, record, wakeAt: Math.min(wakeAt, presence.wakeAt) }
  }

  /** Returns whether a claim changed. */
  const updateClaims = (view: ClusterView, current: Claims, input: SchedulerInput): boolean => {
    const { facts, local, now, clock } = input
    settleTimers.keepPending(current)
    const advanced = advanceClaims(view, {
      clock,
      hasSettled: (key) => settleTimers.hasElapsed(key, now),
      onDuplicate: ({ serviceKey }, otherHostId) => {
        const hosts = `${hostName(view.state, otherHostId)} and ${facts.name}`
        const text = `a replica of ${serviceKey} ran twice, on ${hosts}, while they could not reach each other`
        publishNotice(`twice/${serviceKey}`, text, clock)
      },
    })
    const timed = withPrimaryTimes(advanced, view, clock)
    const next = withStopRequests(timed, view, local.manualStops, clock)
    const activated = view.slots.filter(
      ({ key }) => current[key]?.phase === 'pending' && next[key]?.phase === 'active',
    )
    dataUsedAt = recordDataUse(dataUsedAt, activated, view.state, clock)
    dataUsedAt = recordNewFolders(dataUsedAt, next, view.slots, clock)
    lastClaims = next
    return !isDeepStrictEqual(next, current)
  }

  /** Returns whether a run log changed. */
  const updateRuns = (view: ClusterView, { local, clock }: SchedulerInput): boolean => {
    const logs = advanceRunLogs(view, local, clock)
    for (const [key, log] of logs) putRecord(table, runLogCodec, key, log)
    return logs.size > 0
  }

  /** Returns whether the record of a volume changed. */
  const updateVolumes = (view: ClusterView, { local }: SchedulerInput): boolean => {
    const changes = trackVolumes(view, local.volumes, local.containers)
    for (const [key, record] of changes) {
      table.put(volumeCodec.key(key), record && volumeCodec.encode(record))
    }
    return changes.size > 0
  }

  /** Returns whether a service's record changed. */
  const updateRollouts = (view: ClusterView): boolean => {
    const amendments = advanceRollouts(view)
    for (const { serviceKey, record, weight } of amendments) {
      table.amend(serviceCodec.key(serviceKey), serviceCodec.encode(record), weight)
    }
    return amendments.length > 0
  }

  /** Returns whether a service's record changed. */
  const updateAddresses = ({ state }: ClusterView, { clock }: SchedulerInput): boolean => {
    const repairs = repairAddresses(state, clock)
    for (const { serviceKey, record, notice } of repairs) {
      table.amend(serviceCodec.key(serviceKey), serviceCodec.encode(record), 1)
      if (notice) publishNotice(`renumbered/${serviceKey}`, notice, clock)
    }
    return repairs.length > 0
  }

  /** Returns whether a slice changed. Until the containers are observed, any address may be in use. */
  const updateSlices = ({ state }: ClusterView, { local, clock }: SchedulerInput): boolean => {
    if (!local.reports) return false
    const previous = slices
    const next = advanceSlices(state, self, clock)
    for (const [serviceKey, text] of next.notices) {
      publishNotice(`readdressed/${serviceKey}`, text, clock)
    }
    slices = next.slices
    return !isDeepStrictEqual(slices, previous)
  }

  const runPass = (input: SchedulerInput) => {
    const { view, record, wakeAt } = observe(input)
    const claimsChanged = updateClaims(view, record.claims, input)
    const historyChanged = !record.isSyncing && updateHistories(table, view)
    // Both amend the records of this view, so the second would undo the first.
    const servicesChanged =
      !record.isSyncing && (updateAddresses(view, input) || updateRollouts(view))
    // The slices wait for the next pass, because this view may lack a network that was just restored.
    const slicesChanged = !record.isSyncing && !servicesChanged && updateSlices(view, input)
    const runsChanged = updateRuns(view, input)
    const volumesChanged = updateVolumes(view, input)
    const isStable =
      !claimsChanged &&
      !volumesChanged &&
      !runsChanged &&
      !servicesChanged &&
      !slicesChanged &&
      !historyChanged
    const nextDeadline = Math.min(wakeAt, settleTimers.nextDeadline(input.now))
    return { view, record, isStable, wakeAt: isStable ? nextDeadline : input.now }
  }

  const publishRecord = (record: HostRecord): void => {
    const [key, encoded] = [hostCodec.key(self), hostCodec.encode(toPublishedRecord(record))]
    if (!isDeepStrictEqual(table.get(key)?.value, encoded)) table.put(key, encoded)
  }

  return (input: SchedulerInput): { view: ClusterView; wakeAt: number; isStable: boolean } => {
    let pass = runPass(input)
    for (let count = 1; !pass.isStable && count < MAX_PASSES; count++) pass = runPass(input)
    publishRecord(pass.record)
    if (!pass.record.isSyncing) dropObsoleteRunLogs(table, lastState)
    return { view: pass.view, wakeAt: pass.wakeAt, isStable: pass.isStable }
  }
}

/** Times how long each pending claim has waited for competing claims. */
const createSettleTimers = () => {
  const deadlines = new Map<string, number>()
  return {
    /** The first call for a key starts its timer. */
    hasElapsed: (key: string, now: number): boolean => {
      const deadline = deadlines.get(key) ?? now + CLAIM_SETTLE_MS
      deadlines.set(key, deadline)
      return now >= deadline
    },
    keepPending: (claims: Claims): void => {
      for (const key of deadlines.keys()) {
        if (claims[key]?.phase !== 'pending') deadlines.delete(key)
      }
    },
    nextDeadline: (now: number): number =>
      Math.min(...[...deadlines.values()].filter((deadline) => deadline > now)),
  }
}
