import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { OperationContext } from '../context.ts'
import { judgeMounts } from '../mounts/judge-mounts.ts'
import { confirmVerdicts } from '../up/guards/verdict.ts'
import { applyMountPlans, getServiceImages, observeServices, sendMounts } from '../up/specs.ts'
import type { UpPlan } from '../up/up-project.ts'

/**
 * Gets the image of the service of `run`, and sends what it mounts. It comes after the preparation
 * of the dependencies, because it may share a data folder that they have just set up.
 */
export const prepareOneOffSpec = async (
  overridden: LoadedProject,
  service: string,
  { up, state: { host } }: UpPlan,
  context: OperationContext,
): Promise<ServiceSpec> => {
  const { project, options, cluster } = up
  const progress = createProgress(context.err)
  const deps = { docker: host.docker, progress, context, host, cluster }
  const images = await getServiceImages(overridden, [service], options, {
    ...deps,
    connection: deps,
    node: deps,
  })
  const { drafts, mounts } = await observeServices(
    overridden,
    images,
    options,
    up.specSources.drafts.convert,
    { ...deps, asWritten: project },
  )
  await confirmVerdicts(judgeMounts({ project, mounts }), deps)
  const plans = await sendMounts(project, mounts, {
    ...deps,
    engines: toHostEngines(host, cluster),
  })
  progress.done()
  return asNonMember(applyMountPlans(drafts, plans)[service]!)
}

/** A one-off container is no member, so it gets empty anonymous volumes in place of theirs. */
export const asNonMember = ({ members, primary: _, ...spec }: ServiceSpec): ServiceSpec => {
  if (!members) return spec
  const Mounts = (spec.host.Mounts ?? []).map((mount) =>
    members.volumes.includes(mount.Source ?? '')
      ? { Type: mount.Type, Target: mount.Target }
      : mount,
  )
  return { ...spec, host: { ...spec.host, Mounts } }
}
