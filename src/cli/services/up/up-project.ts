// What `up`, `create`, `compose scale` and the dependencies of `run` share: `prepareUp` builds what
// the cluster is to store, and `applyUp` stores it and waits.
import { randomUUID } from 'node:crypto'
import type { Docker } from '../../../drivers/docker/client.ts'
import type { PlacementView } from '../../../scheduler/placement-view.ts'
import type { ServiceView } from '../../../scheduler/service-view.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { withCapabilityConstraints } from '../../../spec/service/capabilities.ts'
import { isJob } from '../../../spec/service/service-spec.ts'
import type { CliError } from '../../cli-error.ts'
import type { CommandContext } from '../../command.ts'
import { localRegistryLogins } from '../../engine/connect.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import { checkCapabilities } from '../../hosts/check-capabilities.ts'
import { createHostClient, type HostClient } from '../../hosts/host-client.ts'
import { ensureHostNode } from '../../hosts/host-node.ts'
import { printable } from '../../output/printable.ts'
import { createProgress, type Progress } from '../../output/progress.ts'
import { warn } from '../../output/screen.ts'
import { mayBeInCluster } from '../images/cluster-images.ts'
import { lendLogins } from '../images/lend-logins.ts'
import { createOrphanRemover } from '../orphans.ts'
import { findServiceFailure, warnOfDependencies } from '../outcome.ts'
import { selectServices } from '../select-services.ts'
import { adjustSpec, isForced, type Specs, withoutIdleDependencies } from './adjust-specs.ts'
import { type ApplyOptions, applySpecs } from './apply-specs.ts'
import { warnOfChangedVolumes } from './changed-volumes.ts'
import { checkEngine, checkFlags, checkProject } from './checks.ts'
import {
  checkNetworksWithoutNode,
  chooseNetworks,
  type NetworkChoice,
  type SpecConverter,
} from './choose-networks.ts'
import type { UpOptions } from './options.ts'
import { checkPorts } from './ports/check-ports.ts'
import { disownAnonymousVolumes } from './renew-volumes.ts'
import { buildServiceSpecs } from './service-specs.ts'

export type PreparedUp = {
  project: LoadedProject
  host: HostClient
  /** As it was before this command. */
  cluster: PlacementView
  specs: Specs
  /** For further services of the project. */
  convert: SpecConverter
  orphans: ReturnType<typeof createOrphanRemover>
  /** Whether the cluster has replicas of the project already. */
  hasReplicas: boolean
}

/** The requested services as they ended up, and the error if one of them did not get ready. */
export type UpResult = { services: ServiceView[]; failure: CliError | undefined }

/** Brings the selected services to the state that the file describes, and returns them. */
export const upProject = async (
  project: LoadedProject,
  options: UpOptions,
  context: CommandContext,
): Promise<ServiceView[]> => {
  const prepared = await prepareUp(project, selectUpServices(project, options), options, context)
  const { services, failure } = await applyUp(prepared, options, context)
  if (failure) throw failure
  return services
}

export const selectUpServices = (project: LoadedProject, { services, deps }: UpOptions): string[] =>
  selectServices(project, services, { withDependencies: deps !== false })

/** Starts the host's node, gets the images, and removes what is in the way of the new containers. */
export const prepareUp = async (
  project: LoadedProject,
  selected: readonly string[],
  options: UpOptions,
  context: CommandContext,
): Promise<PreparedUp> => {
  checkProject(project)
  checkFlags(project, options)
  const docker = await context.docker()
  await checkEngine(docker, project)
  await checkNetworksWithoutNode(docker, project, context.env)
  await warnOfChangedVolumes(docker, project, context.err)
  const progress = createProgress(context.err)
  const isInCluster = await mayBeInCluster(docker, context.env)
  const connecting = connect(docker, project, context, progress)
  const converter = connecting.then(({ convert }) => convert)
  // The first `up` gets its images while the node starts.
  const imageDeps = { docker, progress, context, connection: isInCluster ? connecting : undefined }
  const [{ host, cluster, warnings }, convert, built] = await Promise.all([
    connecting,
    converter,
    buildServiceSpecs(project, selected, options, converter, imageDeps),
  ])
  if (warnings.length > 0) progress.done()
  for (const warning of warnings) warn(context.err, printable(warning))
  const specs = await applyFlags(
    project.name,
    await selectJobs(project.name, built, options, host),
    options,
    host,
  )
  await checkCapabilities(host, cluster, project.name, specs)
  await checkPorts(project, specs, host, cluster)
  const deps = { host, progress, context, timeoutS: options.timeout }
  const orphans = createOrphanRemover(project, options, deps)
  // Orphans go first: a renamed service needs the ports and volumes of its old name.
  await orphans.removeKnown()
  if (options.renewAnonVolumes) {
    const renewed = Object.entries(built).filter(([name]) => isForced(name, options))
    await disownAnonymousVolumes(project.name, Object.fromEntries(renewed), deps)
  }
  progress.done()
  const hasReplicas = cluster.replicas.some((replica) => replica.project === project.name)
  return { project, host, cluster, specs, convert, orphans, hasReplicas }
}

/** Starts the host's node if need be, and asks it what the project's networks depend on. */
const connect = async (
  docker: Docker,
  project: LoadedProject,
  context: CommandContext,
  progress: Progress,
): Promise<{ host: HostClient; cluster: PlacementView } & NetworkChoice> => {
  const node = await ensureHostNode(docker, context, progress)
  const host = createHostClient(docker, node.Id, context.signal)
  const cluster = await awaitCluster(host)
  return { host, cluster, ...(await chooseNetworks(project, cluster, host)) }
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
  project: string,
  built: Specs,
  options: UpOptions,
  host: HostClient,
): Promise<Specs> => {
  const nonce = randomUUID()
  const specs = Object.fromEntries(
    Object.entries(built).map(([name, spec]) => [
      name,
      withCapabilityConstraints(adjustSpec(name, spec, options, nonce)),
    ]),
  )
  if (options.deps !== false || Object.keys(specs).length === 0) return specs
  const ready = (await host.services())
    .filter((service) => service.project === project && service.state === 'ready')
    .map(({ name }) => name)
  return withoutIdleDependencies(specs, ready)
}

export const applyUp = async (
  { project, host, cluster, specs, orphans, hasReplicas }: PreparedUp,
  options: ApplyOptions,
  context: CommandContext,
): Promise<UpResult> => {
  const progress = createProgress(context.err)
  const deps = { host, progress, context }
  await lendLogins(Object.values(specs), localRegistryLogins(context.env), { host, cluster })
  const services = await applySpecs(project.name, specs, { ...options, hasReplicas }, deps)
  await orphans.removeAmong(services)
  const requestedVersions = new Map(
    Object.entries(specs).map(([name, { version }]) => [name, version]),
  )
  const requested = services.filter(({ name }) => requestedVersions.has(name))
  warnOfDependencies(requested, context.err)
  return {
    services: requested,
    failure: findServiceFailure(services, requestedVersions),
  }
}
