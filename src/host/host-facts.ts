// Converts what the engine, the reconciler and Serf report into the scheduler's input.

import type { Member } from '../cluster/catalog/member.ts'
import { STATE_TABLE } from '../cluster/catalog/tags.ts'
import type { ProbeResults, ProbeState } from '../cluster/rpc/prober.ts'
import type { Docker } from '../drivers/docker/client.ts'
import { parseReplicaId, replicaKey } from '../lib/replica-key.ts'
import type { ObservedContainer } from '../runtime/observed-container.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { PORT_PUBLISHER } from '../runtime/replicas/rollout.ts'
import type { LocalContainer, LocalReplicas } from '../scheduler/claims.ts'
import type { ObservedMember } from '../scheduler/liveness.ts'
import type { HostFacts, HostRecord } from '../scheduler/state.ts'
import type { LocalVolumes } from '../scheduler/volumes/volume-records.ts'
import { capabilityLabels } from '../spec/versions/capabilities.ts'

export type GossipedMember = Pick<Member, 'id' | 'addr' | 'tags' | 'refused'> &
  Pick<ObservedMember, 'status'>
export type ReachResults = Pick<ProbeResults, 'isolatedSince'> & {
  of(id: string): Pick<ProbeState, 'reach'>
}

/** The facts about a host that do not change while its agent runs. */
export const readStaticFacts = async (
  docker: Docker,
  member: string,
  proxyPort: number | undefined,
) => {
  const [info, { Arch }] = await Promise.all([docker.info(), docker.version()])
  const labels = (info.Labels ?? []).map((label) => [
    label.split('=')[0],
    label.slice(label.indexOf('=') + 1),
  ])
  return {
    name: info.Name,
    member,
    arch: Arch,
    memory: info.MemTotal,
    cpus: info.NCPU,
    ...(proxyPort !== undefined && { proxyPort }),
    engineLabels: {
      ...Object.fromEntries(labels),
      ...capabilityLabels(),
    },
  }
}

export const toSavedReports = (record: HostRecord | undefined): Map<string, ReplicaReport> =>
  new Map(
    Object.entries(record?.claims ?? {}).flatMap(([key, { phase, report }]) =>
      report && phase !== 'releasing' ? [[key, report] as const] : [],
    ),
  )

/** One entry per replica. During an update a replica has two containers, and a running one counts. */
export const toLocalContainers = (
  containers: readonly ObservedContainer[],
): LocalReplicas['containers'] => {
  const replicas = new Map<string, LocalContainer>()
  for (const { taskId, specHash, createdAt, startedAt, status, exitCode } of containers) {
    const replica = parseReplicaId(taskId)
    if (replica.service === PORT_PUBLISHER || replicas.get(replicaKey(replica))?.isRunning) continue
    replicas.set(replicaKey(replica), {
      // The reconciler replaces a dead container, so it is of no version.
      version: status === 'dead' ? '' : specHash,
      createdAt,
      startedAt: status === 'created' ? 0 : startedAt,
      exitCode,
      isRunning: status === 'running' || status === 'paused',
    })
  }
  return replicas
}

/** `names` are those of all volumes on the engine. */
export const toLocalVolumes = (
  containers: readonly ObservedContainer[],
  names: readonly string[],
): LocalVolumes => ({
  names: new Set(names),
  mounts: containers.flatMap(({ taskId, mounts, ownedVolumes }) => {
    const replica = parseReplicaId(taskId)
    return mounts.flatMap(({ Name: name }) => {
      if (!name) return []
      const owned = ownedVolumes.find((volume) => volume.name === name)
      const anonymous = owned && {
        number: replica.number,
        target: owned.target,
        byImage: owned.byImage,
      }
      return { name, replicaKey: replicaKey(replica), anonymous }
    })
  }),
})

/** Serf is slow to detect that this node itself is partitioned away. The probes know sooner. */
export const observeMembers = (
  members: readonly GossipedMember[],
  probes: ReachResults,
): ObservedMember[] => {
  const isIsolated = probes.isolatedSince() !== undefined
  return members.map(({ id, status, tags }) => {
    const isUnreachable = isIsolated && status === 'alive' && probes.of(id).reach === 'unreachable'
    return { id, status: isUnreachable ? 'failed' : status, host: tags[STATE_TABLE] }
  })
}

export const toReachFacts = (
  members: readonly GossipedMember[],
  probes: ReachResults,
): Pick<HostFacts, 'unreachedHosts'> => {
  const unreachedHosts = members.flatMap(
    ({ id, status, tags }) =>
      (status === 'alive' && probes.of(id).reach === 'unreachable' && tags[STATE_TABLE]) || [],
  )
  return unreachedHosts.length > 0 ? { unreachedHosts } : {}
}
