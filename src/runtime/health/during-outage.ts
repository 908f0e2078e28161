// Corrects the last observation of a host's replicas for what is known while its engine is out.
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import type { ObservedReplica, ObservedReplicas } from '../replicas/observed-replicas.ts'
import { replicaKey } from '../replicas/rollout.ts'

/** `silent`: the ids of the replicas that no longer answer. */
export const duringOutage = (
  observed: ObservedReplicas,
  silent: ReadonlySet<string>,
): ObservedReplicas => ({
  ...observed,
  replicas: new Map(
    [...observed.replicas].map(([id, replica]) => {
      const excused = withoutHostFault(replica)
      return [id, silent.has(id) ? toSilent(excused) : excused]
    }),
  ),
  endpoints: observed.endpoints.map((endpoint) => demote(endpoint, silent.has(endpoint.id))),
})

/** The keys of the replicas of which no running container answers. */
export const findSilentKeys = (
  { rollout, replicas }: ObservedReplicas,
  silent: ReadonlySet<string>,
): string[] => {
  const running = rollout.replicas.filter(({ id }) => replicas.get(id)?.container?.State.Running)
  const answering = new Set(running.filter(({ id }) => !silent.has(id)).map(replicaKey))
  return [...new Set(running.map(replicaKey))].filter((key) => !answering.has(key))
}

/** Such a failure says nothing about the version, and must not roll it back. */
const withoutHostFault = (replica: ObservedReplica): ObservedReplica => {
  const { failure: _, hostFault, ...rest } = replica
  return hostFault ? rest : replica
}

const toSilent = ({ container, ...replica }: ObservedReplica): ObservedReplica => {
  const { health: _, ...status } = replica.status
  return {
    ...replica,
    isReady: false,
    status: { ...status, state: 'waiting', last_reason: 'it does not answer on its ports' },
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
