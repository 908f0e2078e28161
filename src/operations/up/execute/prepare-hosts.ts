// The first half of executing a plan: all that comes before the specs are stored.
import type { HostClient } from '../../../connect/api/host-client.ts'
import { toHostEngines } from '../../../connect/engine/cluster-engines.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import { trackChanges } from '../../changes/track-changes.ts'
import type { OperationContext } from '../../context.ts'
import { removeServices } from '../../down/remove-services.ts'
import { disownAnonymousVolumes } from '../guards/renew-volumes.ts'
import { removeExitedOneOffs } from '../orphans.ts'
import type { UpPlan } from '../plan/plan-up.ts'
import { toStoredSpecs } from '../plan/stored-specs.ts'
import { sendMounts } from '../service-specs.ts'

export type ConfirmedUp = { plan: UpPlan; host: HostClient }

export type PreparedUp = UpPlan & {
  host: HostClient
  /** The project's services, if nothing that takes time has happened since they were read. */
  current: readonly ServiceView[] | undefined
  recordChanges(): Promise<void>
}

/** Sends the mounted files, and removes what is in the way of the new containers. */
export const prepareHosts = async (
  { plan, host }: ConfirmedUp,
  context: OperationContext,
): Promise<PreparedUp> => {
  const { project, options, cluster, mounts, removed, renewal } = plan
  const progress = createProgress(context.err)
  const deps = { host, progress, context, timeoutS: options.timeout }
  // A path whose copy fails is mounted without one, with a warning. Nothing else departs from the plan.
  const mountPlans = await sendMounts(project, mounts, {
    ...deps,
    engines: toHostEngines(host, cluster),
  })
  const isAsPlanned = mountPlans.every((each) => mounts.plans.includes(each))
  const specs = isAsPlanned ? plan.specs : toStoredSpecs(plan.specSources, mountPlans)
  const configured = (plan.changes?.services ?? []).flatMap(({ name, action }) =>
    action === 'configure' ? name : [],
  )
  const tracked = { name: project.name, host, deployed: Object.keys(specs), configured }
  const recordChanges = await trackChanges(tracked, context)
  // Orphans go first: a renamed service needs the ports and volumes of its old name.
  if (options.removeOrphans) await removeExitedOneOffs(project.name, host)
  await removeServices(project.name, removed, deps)
  if (options.renewAnonVolumes) await disownAnonymousVolumes(project.name, renewal, deps)
  progress.done()
  const hasSent = mounts.steps.length > 0 || mounts.plans.some(({ copyFrom }) => copyFrom)
  const isStale = hasSent || removed.length > 0 || options.renewAnonVolumes || options.oneOff
  return { ...plan, specs, host, current: isStale ? undefined : plan.deployed, recordChanges }
}
