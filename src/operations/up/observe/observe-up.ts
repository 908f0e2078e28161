// The part of `up` that a dry run shares: all checks, and the specs that the cluster is to store.

import { randomUUID } from 'node:crypto'
import type { HostClient } from '../../../connect/api/host-client.ts'
import type { ContainerSummary, Docker } from '../../../drivers/docker/client.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Progress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import { isJob } from '../../../spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../../spec/versions/capabilities.ts'
import type { OperationContext } from '../../context.ts'
import { checkCapabilities } from '../../hosts/check-capabilities.ts'
import { type ClusterConnection, mayBeInCluster } from '../../images/cluster-images.ts'
import type { ImageSupplier } from '../../images/project-images.ts'
import { decideTakeOver } from '../../take-over/check-take-over.ts'
import { checkOtherHosts } from '../../take-over/other-hosts.ts'
import { adjustSpec, isForced, type Specs, withoutIdleDependencies } from '../adjust-specs.ts'
import { checkFlags, checkProject, throwIfAny } from '../checks.ts'
import { warnOfChangedVolumes } from '../guards/changed-volumes.ts'
import { findSelectionConflicts, narrowProject } from '../guards/check-selection.ts'
import { checkDuplicateVolumes, checkExternalVolumes } from '../guards/check-volumes.ts'
import { checkNetworksWithoutNode, chooseNetworks } from '../guards/choose-networks.ts'
import type { UpOptions } from '../options.ts'
import { checkPorts } from '../ports/check-ports.ts'
import { readProjectSettings, selectSupportedSettings } from '../project-settings.ts'
import { readDeclaredRoutes } from '../routes/read-routes.ts'
import { resolveIngress } from '../routes/resolve-ingress.ts'
import { buildServiceSpecs, type SpecConverter } from '../service-specs.ts'
import {
  confirmMissingVariables,
  readMissingVariables,
  withVariableNames,
} from '../variables/missing-variables.ts'
import { findServiceSources, type MissingVariable } from '../variables/variable-sources.ts'

/** `resolveUp` changes nothing except through these. */
type UpMeans = {
  docker(): Promise<Docker>
  connect(docker: Docker, containers: ContainerSummary[]): Promise<ClusterConnection>
  supplier?: ImageSupplier
  progress: Progress
}

export type ResolvedUp = ClusterConnection & {
  specs: Specs
  settings: Partial<ProjectSettings>
  missingVariables: readonly MissingVariable[]
  mountWarnings: readonly string[]
  /** For further services of the project. */
  convert: SpecConverter
  /** Those to which `--renew-anon-volumes` applies, if it is given. */
  renewable: Specs
  /** Those of this engine when the command began. */
  containers: readonly ContainerSummary[]
  /** Only in a take-over: those of Docker Compose that it replaces. */
  takenOver: readonly ContainerSummary[] | undefined
}

export const resolveUp = async (
  project: LoadedProject,
  selected: readonly string[],
  options: UpOptions,
  context: OperationContext,
  means: UpMeans,
): Promise<ResolvedUp> => {
  const { supplier, progress } = means
  const declared = await readProjectSettings(project, context.err)
  const narrowed = narrowProject(project, selected, options.oneOff)
  checkProject(narrowed, project.services)
  checkFlags(project, selected, options)
  const routes = await readDeclaredRoutes(project, selected)
  const docker = await means.docker()
  const containers = await docker.listContainers({ all: true })
  const takenOver = await decideTakeOver(project, selected, containers, options, context)
  const isInCluster = await mayBeInCluster(docker, containers, context.env)
  const search = { project, isHere: takenOver !== undefined, options }
  if (!isInCluster) await checkOtherHosts(search, undefined, context)
  if (!isInCluster) await checkExternalVolumes(docker, narrowed)
  await checkNetworksWithoutNode(docker, narrowed, context.env)
  await warnOfChangedVolumes(docker, narrowed, context.err)
  const connecting = means.connect(docker, containers)
  if (isInCluster) await checkOtherHosts(search, connecting, context)
  if (isInCluster) await checkExternalVolumes(docker, narrowed, connecting)
  await checkDuplicateVolumes(narrowed, connecting, context)
  // Before any build or pull, which would move an image's name even if the user then declines.
  const missingVariables = isInCluster
    ? await readMissingVariables(project, selected, connecting)
    : []
  await confirmMissingVariables(
    missingVariables,
    options,
    { connection: connecting, progress },
    context,
  )
  const networks = connecting.then(({ host, cluster }) => chooseNetworks(narrowed, cluster, host))
  const converter = networks.then(({ convert }) => convert)
  // The first `up` gets its images while the node starts.
  const connection = isInCluster ? connecting : undefined
  const imageDeps = { docker, progress, context, connection, supplier, node: connecting }
  const [{ host, cluster }, { warnings }, convert, { specs: built, mountChanges }] =
    await Promise.all([
      connecting,
      networks,
      converter,
      buildServiceSpecs(project, selected, options, converter, {
        ...imageDeps,
        isTakeOver: search.isHere,
      }),
    ])
  const warnOf = (lines: readonly string[]): void => {
    if (lines.length > 0) progress.done()
    for (const line of lines) warn(context.err, printable(line))
  }
  warnOf(warnings)
  const specs = await applyFlags(
    project,
    await selectJobs(project.name, built, options, host),
    mountChanges.outdated,
    options,
    host,
  )
  throwIfAny(project, findSelectionConflicts(project, narrowed, cluster.replicas))
  checkCapabilities(cluster, project.name, specs)
  if (cluster.custody?.conversions?.length) {
    const { assertNoStaleVolumes } = await import('../../volumes/convert/stale-volumes.ts')
    await assertNoStaleVolumes({ local: host, placement: cluster }, Object.values(specs))
  }
  const { ingress, ...routing } = await resolveIngress(
    project,
    { declared: routes, specs },
    { host, cluster },
    options,
  )
  warnOf(routing.warnings)
  await checkPorts(project, specs, host, cluster, containers, routing.ports)
  const settings = selectSupportedSettings(declared, project.name, { host, cluster })
  const renewable = Object.entries(built).filter(([name]) => isForced(name, options))
  return {
    host,
    cluster,
    specs,
    settings: { ...settings, ...(ingress && { ingress }) },
    missingVariables,
    mountWarnings: mountChanges.warnings,
    convert,
    containers,
    takenOver,
    renewable: Object.fromEntries(renewable),
  }
}

/** Sending a job's spec runs it. */
const selectJobs = async (
  project: string,
  specs: Specs,
  { rerunsJobs = true, services: named }: UpOptions,
  host: HostClient,
): Promise<Specs> => {
  if (rerunsJobs || !Object.values(specs).some(isJob)) return specs
  const deployed = (await host.services()).filter((service) => service.project === project)
  const isLeftAlone = (name: string): boolean =>
    !named.includes(name) && deployed.some((service) => service.name === name)
  return Object.fromEntries(
    Object.entries(specs).filter(([name, spec]) => !(isJob(spec) && isLeftAlone(name))),
  )
}

const applyFlags = async (
  project: LoadedProject,
  built: Specs,
  outdated: readonly string[],
  options: UpOptions,
  host: HostClient,
): Promise<Specs> => {
  const nonce = randomUUID()
  const specs = Object.fromEntries(
    Object.entries(built).map(([name, spec]) => [
      name,
      withVariableNames(
        withCapabilityConstraints(adjustSpec(name, spec, options, nonce, outdated)),
        findServiceSources(project, name),
      ),
    ]),
  )
  if (options.deps !== false || Object.keys(specs).length === 0) return specs
  const ready = (await host.services())
    .filter((service) => service.project === project.name && service.state === 'ready')
    .map(({ name }) => name)
  return withoutIdleDependencies(specs, ready)
}
