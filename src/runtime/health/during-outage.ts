// Corrects the last observation of a host's replicas for what is known while its engine is out.

import { replicaKey } from '../../lib/replica-key.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import type { ObservedReplica, ObservedReplicas } from '../replicas/observed-replicas.ts'
import type { ProbeVerdicts } from './replica-probes.ts'

const UNCONFIRMED = 'may have ended: its engine does not answer, and it has no port to check'

export const duringOutage = (
  observed: ObservedReplicas,
  verdicts: ProbeVerdicts,
): ObservedReplicas => ({
  ...observed,
  replicas: new Map(
    [...observed.replicas].map(([id, replica]) => {
      const excused = withoutHostFault(replica)
      if (verdicts.get(id) === 'silent') return [id, toSilent(excused)]
      return [id, verdicts.get(id) ? excused : toUnconfirmed(excused)]
    }),
  ),
  endpoints: observed.endpoints.map((endpoint) =>
    demote(endpoint, verdicts.get(endpoint.id) === 'silent'),
  ),
})

/** The keys of the replicas of which no running container answers. */
export const findSilentKeys = (
  { rollout, replicas }: ObservedReplicas,
  verdicts: ProbeVerdicts,
): string[] => {
  const running = rollout.replicas.filter(({ id }) => replicas.get(id)?.container?.State.Running)
  const answering = new Set(
    running.filter(({ id }) => verdicts.get(id) !== 'silent').map(replicaKey),
  )
  return [...new Set(running.map(replicaKey))].filter((key) => !answering.has(key))
}

/** Such a failure says nothing about the version, and must not roll it back. */
const withoutHostFault = (replica: ObservedReplica): ObservedReplica => {
  const { failure: _, hostFault, ...rest } = replica
  return hostFault ? rest : replica
}

const toUnconfirmed = (replica: ObservedReplica): ObservedReplica => {
  const { status, isReady } = replica
  if (status.state !== 'running' || !isReady) return replica
  return {
    ...replica,
    status: { ...status, unconfirmed: true, warnings: [...status.warnings, UNCONFIRMED] },
  }
}

const toSilent = ({ container, ...replica }: ObservedReplica): ObservedReplica => {
  const { health: _, ...status } = replica.status
  return {
    ...replica,
    isReady: false,
    status: {
      ...status,
      state: 'waiting',
      unconfirmed: true,
      last_reason: 'it does not answer on its ports',
      reason_code: 'other',
    },
    ...(container && {
      container: { ...container, State: { ...container.State, Running: false } },
    }),
  }
}

/**
 * A replica that answers may be unable to resolve names, because its resolver is in dockerd. So it
 * gets connections only if no other replica is ready.
 */
const demote = (endpoint: ContainerEndpoint, isSilent: boolean): ContainerEndpoint => {
  if (isSilent) return { ...endpoint, state: 'reserved' }
  return endpoint.state === 'ready' ? { ...endpoint, state: 'running' } : endpoint
}
