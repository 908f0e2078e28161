import type { ServiceView } from '../../../scheduler/service-view.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { CommandContext } from '../../command.ts'
import { checkCapabilities } from '../../hosts/check-capabilities.ts'
import { createHostClient } from '../../hosts/host-client.ts'
import { ensureHostNode } from '../../hosts/host-node.ts'
import { createProgress } from '../../output/progress.ts'
import { followProject } from '../follow-project.ts'
import { createOrphanRemover } from '../orphans.ts'
import { findServiceFailure } from '../outcome.ts'
import type { ProjectImageOptions } from '../project-images.ts'
import type { ProjectOptions } from '../project-options.ts'
import { listReplicas } from '../replicas.ts'
import { selectServices } from '../select-services.ts'
import { applySpecs } from './apply-specs.ts'
import { checkEngine, checkProject } from './checks.ts'
import { buildServiceSpecs } from './service-specs.ts'

export type UpOptions = ProjectOptions &
  ProjectImageOptions & { services: string[]; removeOrphans?: boolean }

/** Brings the selected services to the state that the file describes, and returns them. */
export const upProject = async (
  project: LoadedProject,
  options: UpOptions,
  context: CommandContext,
): Promise<ServiceView[]> => {
  checkProject(project)
  const docker = await context.docker()
  await checkEngine(docker, project)
  const progress = createProgress(context.err)
  const selected = selectServices(project, options.services)
  const [node, specs, localReplicas] = await Promise.all([
    ensureHostNode(docker, context, progress),
    buildServiceSpecs(project, selected, options, { docker, progress, context }),
    listReplicas(docker),
  ])
  const host = createHostClient(docker, node.Id, context.signal)
  await checkCapabilities(host, project.name, specs)
  const { removeOrphans } = options
  const remove = (names: string[]) =>
    followProject(
      host.follow(`/v1/projects/${project.name}/down?only=${names.join()}`),
      progress,
      context,
    )
  const removeOrphansAmong = createOrphanRemover(project, { removeOrphans, remove }, context)
  // Orphans go first: a renamed service needs the ports and volumes of its old name. Querying all
  // hosts is slow, so without --remove-orphans only this engine is checked here.
  await removeOrphansAmong(
    removeOrphans
      ? await host.services()
      : localReplicas.map((replica) => ({ ...replica, name: replica.service })),
  )
  const services = await applySpecs(project.name, specs, { host, progress, context })
  await removeOrphansAmong(services)
  const requestedVersions = new Map(
    Object.entries(specs).map(([name, { version }]) => [name, version]),
  )
  const failure = findServiceFailure(services, requestedVersions)
  if (failure) throw failure
  return services.filter(({ name }) => requestedVersions.has(name))
}
