import type { NextStep } from '../../lib/steps.ts'
import { withoutOutage } from '../../spec/service/members.ts'
import {
  type ClusterState,
  previousVersion,
  type ServiceRecord,
  type ServiceVersion,
} from '../state.ts'
import { findSpec, historyOf } from './lineage.ts'

/** The version that a rollback to the release with this id deploys, or why there is none. */
export const findRollbackTarget = (
  serviceKey: string,
  service: ServiceRecord,
  state: ClusterState,
  releaseId: string | undefined,
): ServiceVersion | { obstacle: string; steps?: NextStep[] } => {
  if (releaseId === undefined)
    return previousVersion(service) ?? { obstacle: `${serviceKey} has no earlier version` }
  const history = historyOf(state, serviceKey)
  const release = history.releases.find(({ id }) => id === releaseId)
  if (!release)
    return {
      obstacle: `${serviceKey} has no such release`,
      steps: [{ text: 'see', command: 'serfnode history' }],
    }
  const kept = findSpec(release.version, service, history)
  if (!kept) {
    const reason = `the settings of release ${release.number} of ${serviceKey} are no longer kept`
    return {
      obstacle: reason,
      steps: [{ text: 'to deploy it again, restore its files and run', command: 'serfnode up' }],
    }
  }
  // `create` deployed it, but a rollback starts it.
  const { no_start: _, replaces_at_once: __, ...spec } = withoutOutage(kept.spec)
  return { spec, home: kept.home }
}
