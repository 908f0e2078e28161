// From the converted services to the specs that the cluster stores. Pure.

import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { BACKUP_SERVICE } from '../../../spec/service/backup.ts'
import { isJob, type ServiceSpec } from '../../../spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../../spec/versions/capabilities.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import { listOutdatedServices, type ObservedMounts } from '../../mounts/judge-mounts.ts'
import type { MountPlan } from '../../mounts/path-facts.ts'
import { adjustSpec, type Specs, withoutIdleDependencies } from '../adjust-specs.ts'
import { findCallers } from '../guards/cut-callers.ts'
import type { UpOptions } from '../options.ts'
import { applyMountPlans, type SpecDrafts } from '../service-specs.ts'
import { withVariableNames } from '../variables/variable-sources.ts'

export type SpecSources = {
  project: LoadedProject
  options: UpOptions
  drafts: SpecDrafts
  mounts: ObservedMounts
  /** The project's services. Only `--no-deps` and `rerunsJobs: false` need them. */
  deployed: readonly ServiceView[]
  backupJob?: ServiceSpec | undefined
  /** Makes the version of a forced recreation a new one. */
  nonce: string
}

export const toStoredSpecs = (
  { project, options, drafts, mounts, deployed, backupJob, nonce }: SpecSources,
  mountPlans: readonly MountPlan[],
): Specs => {
  const outdated = listOutdatedServices(mounts)
  // Sending a job's spec runs it.
  const isLeftAlone = (name: string): boolean =>
    options.rerunsJobs === false &&
    !options.services.includes(name) &&
    deployed.some((service) => service.name === name)
  const specs = Object.fromEntries(
    Object.entries(applyMountPlans(drafts, mountPlans))
      .filter(([name, spec]) => !(isJob(spec) && isLeftAlone(name)))
      .map(([name, spec]) => {
        const adjusted = withCapabilityConstraints({
          ...adjustSpec(name, spec, options, nonce, outdated),
          ...(spec.networking && { reachable_from: findCallers(project, name) ?? [] }),
        })
        return [name, withVariableNames(adjusted, project, name)]
      }),
  )
  if (backupJob) specs[BACKUP_SERVICE] = withVariableNames(backupJob, project, BACKUP_SERVICE)
  const ready = deployed.flatMap(({ name, state }) => (state === 'ready' ? name : []))
  return options.deps === false ? withoutIdleDependencies(specs, ready) : specs
}
