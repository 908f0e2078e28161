import type { ObservedReplicas } from '../runtime/replicas/observed-replicas.ts'
import type { LocalReplicas } from '../scheduler/claims.ts'
import type { HostFacts } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'

/** What a host knows. Each field is absent until it has been found out for the first time. */
export type HostState = {
  /** The engine's containers and volumes, as of the start of the reconciler's latest pass. */
  local?: Omit<LocalReplicas, 'reports' | 'manualStops'> & Pick<HostFacts, 'data'>
  /** The result of the reconciler's latest pass. */
  observed?: ObservedReplicas
  view?: ClusterView
  /** The keys of the members for which a user's stop or restart is under way. */
  manualStops?: Set<string>
}
