// Turns Serf's member statuses into the liveness of hosts. The delays keep a short outage or a
// restarted node from moving replicas. Except for `unixMs`, times are milliseconds of a monotonic clock.

import { remainingUpgradeMs } from '../spec/versions/upgrade-grace.ts'
import { isOldHost } from '../spec/versions/version-floor.ts'
import { hasAnnouncedLeave, hasDepartures } from './departed-hosts.ts'
import { findSilentHosts } from './silent-hosts.ts'
import type { ClusterState, HostRecord } from './state.ts'

/**
 * - `up`: alive, and its record was written by its current node.
 * - `suspect`: keeps its replicas but gets no new ones.
 * - `upgrading`: would be down, but has announced a new node. Like `suspect`, without a vote.
 * - `down`: other hosts take over its replicas.
 * - `unattended`: down, but only its node is: its router answers, and its replicas go on.
 * - `fenced`: down for so long that, if it is only partitioned away, it has stopped the replicas
 *   that need a quorum. `fencing.ts` finds these two.
 * - `left`: it has left the cluster, so nothing waits for it and it has no part in a quorum.
 */
export type HostLiveness =
  | 'up'
  | 'suspect'
  | 'upgrading'
  | 'down'
  | 'unattended'
  | 'fenced'
  | 'left'

export type LivenessMap = ReadonlyMap<string, HostLiveness>

/** A member of the cluster. `host` is the host id in its tags, if it runs replicas. */
export type ObservedMember = { id: string; status: string; host?: string | undefined }

/** Counted from Serf's report, or from when all routers found the host silent, if that was earlier. */
const FAILED_GRACE_MS = 2_000
/** A node that leaves may only be restarting, while its replicas keep running. */
const LEFT_GRACE_MS = 10_000
/** After a power cut, hosts do not all start at the same time. */
const STARTUP_GRACE_MS = 20_000
/** The record of a host that has returned may be stale. A fresh one arrives within this time. */
const FRESH_RECORD_MS = 1_500

export const isDown = (liveness: HostLiveness | undefined): boolean =>
  liveness === 'down' || liveness === 'unattended' || isFenced(liveness)

/** It runs nothing that needs a quorum. */
export const isFenced = (liveness: HostLiveness | undefined): boolean =>
  liveness === 'fenced' || liveness === 'left'

/** Positive if more than half of all hosts are reachable, negative if fewer than half are. */
export const quorumMargin = (liveness: LivenessMap): number => {
  const voters = [...liveness.values()].filter((host) => host !== 'left')
  return 2 * voters.filter((host) => host === 'up' || host === 'suspect').length - voters.length
}

/** Whether the others may take over from a host. One below the floor takes no part, since its node is stopped for its upgrade. */
export const isOutvoted = ({ hosts }: ClusterState, liveness: LivenessMap): boolean =>
  quorumMargin(
    new Map([...liveness].filter(([id, each]) => !(isDown(each) && isOldHost(hosts.get(id))))),
  ) < 0

type LivenessOptions = {
  self: string
  /** The node was configured to join a cluster, so it should not expect to be alone. */
  hasPeer: boolean
  /** Whether records have arrived from any peer since this node started. */
  hasSynced(): boolean
}

/** `record` is the host's record when the outage began. */
type Outage = {
  since: number
  record: HostRecord
  returnedAt?: number
  /** Kept once the host is down, so that it stays down when the routers stop pinging. */
  silentAt?: number
}

/** A host's liveness, and the times at which it may change without any event. */
type Assessment = { liveness: HostLiveness; deadlines: readonly number[] }

/** Returns a function that finds the liveness of all hosts as `self` sees it. */
export const createLivenessTracker = ({ self, hasPeer, hasSynced }: LivenessOptions) => {
  const outages = new Map<string, Outage>()
  const seenAlive = new Set<string>()
  let silentSince = new Map<string, number>()
  let startedAt: number | undefined
  let isSyncing = true

  const assessPresent = (
    id: string,
    record: HostRecord,
    status: string | undefined,
    now: number,
  ): Assessment => {
    const outage = outages.get(id)
    if (outage?.record === record && seenAlive.has(id)) {
      outage.returnedAt ??= now
      const trustedAt = outage.returnedAt + FRESH_RECORD_MS
      if (now < trustedAt) return { liveness: 'suspect', deadlines: [trustedAt] }
    }
    outages.delete(id)
    seenAlive.add(id)
    // Otherwise the host has a new node, whose record has not arrived yet.
    return { liveness: status === 'alive' ? 'up' : 'suspect', deadlines: [] }
  }

  const gracePeriodMs = (id: string, status: string | undefined): number => {
    // Serf outlives an agent, and calls only a member failed that it has seen alive.
    if (status === 'failed') return FAILED_GRACE_MS
    return seenAlive.has(id) ? LEFT_GRACE_MS : STARTUP_GRACE_MS
  }

  const assessAbsent = (
    id: string,
    record: HostRecord,
    status: string | undefined,
    now: number,
  ): Assessment => {
    const outage = outages.get(id)
    const ongoing = outage?.returnedAt === undefined ? outage : undefined
    const { since = now, silentAt = silentSince.get(id) ?? now } = ongoing ?? {}
    const graceStart = status === 'failed' ? Math.min(since, silentAt) : since
    const downAt = graceStart + gracePeriodMs(id, status)
    outages.set(id, { since, record: outage?.record ?? record, ...(now >= downAt && { silentAt }) })
    return { liveness: now >= downAt ? 'down' : 'suspect', deadlines: [downAt] }
  }

  return (state: ClusterState, members: readonly ObservedMember[], now: number, unixMs: number) => {
    startedAt ??= now
    const statuses = new Map(members.map(({ id, status }) => [id, status]))
    const aliveMembers = members.filter(({ status }) => status === 'alive')
    const advertisedHosts = new Set(aliveMembers.flatMap(({ host }) => host ?? []))

    // No records come from a node below the floor, so it counts as away.
    const isPresent = (id: string, record: HostRecord): boolean =>
      id === self ||
      (statuses.get(record.member) === 'alive' ? !isOldHost(record) : advertisedHosts.has(id))
    const present = [...state.hosts].flatMap(([id, record]) => (isPresent(id, record) ? id : []))
    const silent = findSilentHosts(state, self, present)
    silentSince = new Map(silent.map((id) => [id, silentSince.get(id) ?? now]))

    const assess = (id: string, record: HostRecord): Assessment => {
      if (id === self) return { liveness: 'up', deadlines: [] }
      const status = statuses.get(record.member)
      if (isPresent(id, record)) return assessPresent(id, record, status, now)
      // The outage is timed in any case, since the leave may stop counting.
      const absence = assessAbsent(id, record, status, now)
      if (hasAnnouncedLeave(state, id)) return { liveness: 'left', deadlines: [] }
      const upgradeMs = remainingUpgradeMs(state.hostSpecs.get(id)?.labels, unixMs)
      if (upgradeMs <= 0 || absence.liveness !== 'down') return absence
      return { liveness: 'upgrading', deadlines: [now + upgradeMs] }
    }

    const syncDeadline = startedAt + STARTUP_GRACE_MS
    const deadlines = [syncDeadline]
    const liveness = new Map<string, HostLiveness>()
    for (const [id, record] of state.hosts) {
      const assessment = assess(id, record)
      liveness.set(id, assessment.liveness)
      deadlines.push(...assessment.deadlines)
    }

    const expected = [...liveness.keys()].filter((id) => liveness.get(id) !== 'left')
    const hasFullView =
      [...expected, ...advertisedHosts].every((id) => liveness.get(id) === 'up') &&
      (expected.length === 1 || hasSynced()) &&
      (!hasPeer || aliveMembers.length > 1 || hasDepartures(state))
    isSyncing &&= !hasFullView && now < syncDeadline
    return { liveness, silent, isSyncing, wakeAt: Math.min(...deadlines.filter((at) => at > now)) }
  }
}
