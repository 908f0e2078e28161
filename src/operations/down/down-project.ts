// What `down` and `compose down` share. Each step finds its work in the cluster or on the engine, so
// a command that is repeated finishes what a killed one has left.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { connectHostEngine, isHostReachable } from '../../connect/engine/host-engines.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import { refuseOldNode } from '../../connect/nodes/refuse-old-hosts.ts'
import type { ContainerSummary, Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { recordChange } from '../../lib/terminal/resource-change.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { removeUnusedFileVolumes } from '../../runtime/files/file-volume.ts'
import { HOST_NODE, LABEL } from '../../runtime/labels.ts'
import { listAnchors } from '../../runtime/volumes/anchors/anchor-container.ts'
import { findHostRemoval } from '../../runtime/volumes/removal-marker.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { checkUserProject } from '../../spec/service/schema.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { trackChanges } from '../changes/track-changes.ts'
import { listReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import { needsHostNetworking, removeHostNetworking } from '../hosts/host-networking.ts'
import { listIdleHostData, removeHost, removeReplicas } from '../hosts/remove-host.ts'
import { deleteSavedLogs } from '../logs/previous-logs.ts'
import { listOneOffs, removeOneOffs } from '../one-off/one-offs.ts'
import { awaitProxyRemoval } from '../ports/await-proxy-removal.ts'
import { assertSameProject, isDefined } from '../project/same-project.ts'
import { takeLastCopies } from '../volumes/copy-now.ts'
import { forgetVolumes } from '../volumes/forget-volumes.ts'
import {
  isInVolumeScope,
  removeProjectVolumes,
  type VolumeScope,
  withRecordedVolumes,
} from '../volumes/project-volumes.ts'
import { assertDeletable, describeAbsentHosts } from './absent-hosts.ts'
import { confirmDeletion } from './confirm-deletion.ts'
import { needsLastCopy } from './last-copies.ts'
import { awaitNetworkRemoval, listClusterNetworks } from './project-networks.ts'
import { type ImageRemoval, removeImages, selectImages } from './remove-images.ts'
import { removeServices } from './remove-services.ts'
import { withStartedNode } from './started-node.ts'
import { removeStrayAnchors } from './stray-anchors.ts'

export type DownFlags = {
  services: string[]
  volumes?: boolean
  rmi?: ImageRemoval
  timeout?: number
  removeOrphans?: boolean
  yes?: boolean
}

export type DownTarget = {
  name: string
  /** Absent when the project is given by its name alone. */
  project?: LoadedProject | undefined
  /** Which of the project's existing services to remove. Absent: all. */
  select?: ((existing: readonly string[]) => string[]) | undefined
  /** Absent: no volume is deleted. */
  volumes?: VolumeScope | undefined
  /** The command goes on using the host's node, even if nothing else does. */
  keepsNode?: boolean
}

export const downProject = async (
  target: DownTarget,
  flags: DownFlags,
  context: OperationContext,
): Promise<void> => {
  const { name, project, select, volumes } = target
  checkUserProject(name)
  const docker = await context.docker()
  const node = await findHostNode(docker)
  refuseOldNode(node)
  const host = node && createHostClient(docker, node.Id, context.signal)
  const survey = () =>
    Promise.all([
      select || project ? listExistingServices(docker, host, name) : undefined,
      listClusterNetworks(name, { docker, host }),
      host?.hosts(),
    ])
  // A stopped node would bring the services back at its next start.
  const [{ existing = [], isLeaving = false } = {}, networks, placement] = await (host
    ? withStartedNode(node, host, survey)
    : survey())
  // A command that was killed may have left only orphans, which the hosts are removing.
  if (!isLeaving) assertSameProject(project, existing)
  const names = select && selectServices(existing, select, flags)
  if (placement && volumes) assertDeletable(placement, volumes)
  if (placement && volumes && !flags.yes)
    await confirmDeletion(volumes, placement, connectEngines(docker, host, placement), context)
  const recordChanges = await trackChanges({ name, host }, context)
  let uncopied: Error | undefined
  if (host) {
    const progress = createProgress(context.err)
    await removeServices(
      name,
      names,
      { host, progress, context, timeoutS: flags.timeout },
      'the hosts go on removing the containers; to finish the rest, repeat the command',
    )
    const removal = { project: name, services: names, deleted: volumes }
    if (placement)
      uncopied = await takeLastCopies(
        { local: host, placement },
        (copy) => needsLastCopy(copy, placement, removal),
        context,
      )
  }
  await removeStrayAnchors(name, names, { docker, host })
  // A host may have been lost while the services stopped.
  const current = await host?.hosts()
  if (current && volumes) assertDeletable(current, volumes)
  const engines =
    flags.removeOrphans || flags.volumes || flags.rmi
      ? connectEngines(docker, host, current).values()
      : []
  if (host && volumes) await forgetVolumes(host, (volume) => isInVolumeScope(volume, volumes))
  for (const line of current ? describeAbsentHosts(current, volumes, commandPrefix(context)) : [])
    context.err.line(line)
  // Remove containers that no node knows about any more. Orphans that were left alone would look like another app.
  const orphans = existing.filter(
    (each) => project && !isDefined(project, each) && (names?.includes(each) ?? true),
  )
  if (orphans.length > 0) await removeReplicas(docker, name, orphans)
  await removeReplicas(docker, name, names)
  await recordChanges()
  const scope = volumes && withRecordedVolumes(volumes, current?.volumes)
  for (const engine of engines)
    await cleanEngine(engine, { ...target, volumes: scope }, flags, context)
  const data =
    host && node.Config.Labels[LABEL.byUp] && !target.keepsNode
      ? await listIdleHostData(host, commandPrefix(context))
      : undefined
  const isIdle = node
    ? data?.length === 0
    : await cleanUpWithoutNode(docker, name, networks, context)
  if (isIdle) await removeHost(docker, node, context)
  else if (host && placement?.ingress) await awaitProxyRemoval(host)
  await awaitNetworkRemoval(name, networks, { docker, host: isIdle ? undefined : host }, context)
  if (isIdle) {
    context.err.line(`removed ${HOST_NODE} and its own volumes, since nothing else uses this host`)
  } else if (data) {
    context.err.line(`${HOST_NODE} stays until you delete its ${data.join(' and ')}`)
  }
  if (uncopied) throw uncopied
}

/** By host id. It takes the view that was checked, so that a host which is lost since then fails the command. */
const connectEngines = (
  local: Docker,
  host: HostClient | undefined,
  placement: PlacementView | undefined,
): Map<string, Docker> => {
  const engines = new Map([[placement?.self ?? '', local]])
  for (const other of placement?.hosts ?? [])
    if (host && !engines.has(other.id) && isHostReachable(other))
      engines.set(other.id, connectHostEngine(host, other))
  return engines
}

/** Resolves to whether an earlier command began to remove the host, which is still unused. */
const cleanUpWithoutNode = async (
  docker: Docker,
  project: string,
  networks: readonly DockerNetwork[],
  { err }: OperationContext,
): Promise<boolean> => {
  const volumes = await docker.listVolumes()
  await removeUnusedFileVolumes(docker, volumes)
  if (await needsHostNetworking(docker, project)) return false
  if (findHostRemoval(volumes)) return true
  // The next node sets up again whatever it needs.
  if (networks.length > 0) await removeHostNetworking(docker, err)
  return false
}

/** Undefined for the whole project, which also has the networks of its one-off containers. */
const selectServices = (
  existing: readonly string[],
  select: NonNullable<DownTarget['select']>,
  { services }: DownFlags,
): string[] | undefined =>
  existing.length === 0 && services.length === 0 ? undefined : select(existing)

const listExistingServices = async (
  docker: Docker,
  host: HostClient | undefined,
  project: string,
): Promise<{ existing: string[]; isLeaving: boolean }> => {
  // This waits for a node that has just started, which would list no services yet.
  await host?.hosts()
  const stored = ((await host?.services()) ?? []).filter((each) => each.project === project)
  const local = (await listReplicas(docker)).map((replica) => ({
    ...replica,
    name: replica.service,
  }))
  const anchored = (host ? [] : await listAnchors(docker)).map(({ service = '' }) => {
    const [owner, name] = splitServiceKey(service)
    return { project: owner, name }
  })
  const existing = [...stored, ...local, ...anchored].filter(
    (service) => service.project === project,
  )
  const isLeaving = stored.length > 0 && stored.every(({ state }) => state === 'stopping')
  return { existing: [...new Set(existing.map(({ name }) => name))], isLeaving }
}

/** The one-off containers that `down` removes from one engine. */
export const listDoomedOneOffs = async (
  docker: Docker,
  project: string,
  { services, removeOrphans }: DownFlags,
): Promise<ContainerSummary[]> =>
  (removeOrphans ? await listOneOffs(docker, { project }) : []).filter(
    ({ State, Labels }) =>
      services.length === 0 ||
      State !== 'running' ||
      services.includes(Labels['com.docker.compose.service'] ?? ''),
  )

/** Removes the one-off containers, volumes, saved logs and images that the flags ask for from one engine. */
const cleanEngine = async (
  docker: Docker,
  { name, project, volumes }: DownTarget,
  flags: DownFlags,
  context: OperationContext,
): Promise<void> => {
  const { services, rmi, timeout } = flags
  const oneOffs = await listDoomedOneOffs(docker, name, flags)
  await removeOneOffs(docker, oneOffs, { volumes: volumes !== undefined, timeoutS: timeout })
  for (const container of oneOffs.map(primaryContainerName))
    recordChange(context.err, { kind: 'Container', name: container, action: 'remove' })
  if (volumes) {
    await removeProjectVolumes(docker, volumes, context)
    const scope = { project: name, services: services.length > 0 ? services : undefined }
    await deleteSavedLogs(docker, scope, context.signal).catch((error: unknown) => {
      // The cluster has forgotten the volumes, so those of the other hosts must still go.
      context.signal.throwIfAborted()
      warn(
        context.err,
        `a host keeps its saved logs until you repeat this command: ${describeError(error)}`,
      )
    })
  }
  if (!project || !rmi) return
  const owners = services.length > 0 ? services : Object.keys(project.services)
  await removeImages(docker, selectImages(project, owners, rmi), context)
}
