// The plan of `up --dry-run` as progress events. Pure.

import type { ResourceAction, ResourceChange } from '../../../lib/terminal/resource-change.ts'
import type { UpChanges } from './list-changes.ts'
import type { ServicePlan } from './service-plans.ts'

/** It names services, since the plan does not tell which of their containers are affected. */
export const listPlannedChanges = (plan: UpChanges): ResourceChange[] => [
  ...plan.images.map(({ image, action }) =>
    change('Image', image, action === 'build' ? 'build' : 'pull'),
  ),
  ...plan.orphans.flatMap(({ name, is_removed }) =>
    is_removed ? change('Service', name, 'remove') : [],
  ),
  ...plan.networks.map((name) => change('Network', name, 'create')),
  ...plan.volumes.map((name) => change('Volume', name, 'create')),
  ...plan.services.flatMap((service) => {
    const action = findAction(service)
    return action ? change('Service', service.name, action) : []
  }),
]

const change = (
  kind: ResourceChange['kind'],
  name: string,
  action: ResourceAction,
): ResourceChange => ({ kind, name, action })

const findAction = ({
  action,
  replicas,
  starts,
  runs,
  restarts_with,
}: ServicePlan): ResourceAction | undefined => {
  if (action === 'create') return 'create'
  if (action !== 'keep' || replicas.from !== replicas.to) return 'recreate'
  if (starts || runs) return 'start'
  return restarts_with && 'restart'
}
