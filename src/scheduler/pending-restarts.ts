// `depends_on` with `restart: true`. The edit that replaces a dependency also records which runs of
// its dependents are to be restarted, so that the next `up` does it if this one is killed. A restart
// begins another run, so nobody has to clear the record.
import { siblingServiceKey } from '../lib/replica-key.ts'
import { isJob } from '../spec/service/service-spec.ts'
import type { PendingRestart, ServiceEdit } from './state.ts'
import type { ClusterView } from './view.ts'

export const withPendingRestarts = (
  edits: readonly ServiceEdit[],
  view: ClusterView,
): ServiceEdit[] =>
  edits.map((edit) => {
    const [serviceKey, service] = edit
    const pendingRestarts = listPendingRestarts(edit, edits, view)
    return pendingRestarts.length > 0 ? [serviceKey, { ...service, pendingRestarts }] : edit
  })

const listPendingRestarts = (
  [serviceKey, { spec }]: ServiceEdit,
  edits: readonly ServiceEdit[],
  { state: { services }, slots }: ClusterView,
): PendingRestart[] => {
  const dependencies = spec.needs.flatMap(({ service, restart }) =>
    restart ? siblingServiceKey(serviceKey, service) : [],
  )
  if (dependencies.length === 0 || isJob(spec)) return []
  const runs = slots.flatMap((slot) => {
    const status = slot.owner?.claim.report?.status
    return slot.serviceKey === serviceKey && status?.state === 'running' ? status.since : []
  })
  // A dependency that is back in its old version was not replaced after all.
  const earlier = (services.get(serviceKey)?.pendingRestarts ?? []).filter(
    ({ dependency, version }) => services.get(dependency)?.spec.version !== version,
  )
  const added = edits.flatMap(([dependency, { spec: next }]) => {
    const version = services.get(dependency)?.spec.version ?? next.version
    return version === next.version || next.no_start ? [] : { dependency, version, runs }
  })
  return [...earlier, ...added].filter(
    (each) => dependencies.includes(each.dependency) && each.runs.some((run) => runs.includes(run)),
  )
}
