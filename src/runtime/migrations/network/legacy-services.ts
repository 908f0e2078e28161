// Up to 1.0.0. What the node's proxy serves on the legacy network.
import { toServiceKey } from '../../../lib/replica-key.ts'
import type { LegacyService } from '../../../network/migrations/proxied-replicas.ts'
import type { BackendCandidate } from '../../../network/topology/proxy-backends.ts'
import type { HostAssignments } from '../../replicas/assignments.ts'
import type { ObservedReplicas } from '../../replicas/observed-replicas.ts'
import { REPLICA_NETWORK } from '../../replicas/replica-network.ts'
import type { RemoteReplicas } from './remote-backends.ts'

type LegacyReplicas = {
  observed: ObservedReplicas | undefined
  /** The address at which containers on the host's network are reached. */
  gateway: string
  /** By service key. */
  remoteBackends: ReadonlyMap<string, readonly RemoteReplicas[]>
}

/** The services that have a legacy spec, or replicas that still run on the legacy network. */
export const findLegacyServices = (
  assignments: HostAssignments,
  { observed, gateway, remoteBackends }: LegacyReplicas,
): LegacyService[] =>
  Object.entries(assignments).flatMap(([project, { services }]) =>
    Object.entries(services).flatMap(([name, { spec }]) => {
      const isLegacy = spec.networking === undefined
      const slot = { project, service: name, gateway: isLegacy ? gateway : undefined }
      const local = observed ? findLocalCandidates(observed, slot) : []
      const remote = (remoteBackends.get(toServiceKey(project, name)) ?? []).map(toRemoteCandidate)
      if (!isLegacy && local.length + remote.length === 0) return []
      return { project, name, aliases: spec.aliases, local, remote }
    }),
  )

const findLocalCandidates = (
  { rollout, replicas }: ObservedReplicas,
  wanted: { project: string; service: string; gateway: string | undefined },
): BackendCandidate[] =>
  rollout.replicas.flatMap(({ id, intent, project, service }) => {
    if (project !== wanted.project || service !== wanted.service) return []
    const { container, isReady = false } = replicas.get(id) ?? {}
    if (!container?.State.Running) return []
    const ip =
      container.HostConfig.NetworkMode === 'host'
        ? wanted.gateway
        : container.NetworkSettings.Networks[REPLICA_NETWORK]?.IPAddress
    if (!ip) return []
    return { backend: { id, ip, isRemoteProxy: false }, isReady: isReady && intent !== 'drain' }
  })

const toRemoteCandidate = ({ ready, ...proxy }: RemoteReplicas): BackendCandidate => ({
  backend: { ...proxy, isRemoteProxy: true, weight: Math.max(1, ready) },
  isReady: ready > 0,
})
