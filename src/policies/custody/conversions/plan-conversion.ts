// Finds the deployed folder that a user means, and whether it can become a volume. Pure.

import { projectOfKey, splitServiceKey, toReplicaKey } from '../../../lib/replica-key.ts'
import { listUsers } from '../../../scheduler/custody/data-unit.ts'
import { toUpStep } from '../../../scheduler/custody/volume-steps.ts'
import { locateData } from '../../../scheduler/data-locality.ts'
import { checkConstraints } from '../../../scheduler/filters.ts'
import { type ClusterState, hostName, volumeKey } from '../../../scheduler/state.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import { isSystemPath } from '../../../spec/container/mount-path.ts'
import {
  awaitsUp,
  type ConversionRequest,
  type Folder,
  type FolderConversion,
  findSubpath,
  folderName,
  isConverting,
  isSameFolder,
  listBinds,
  listFolderMounts,
  toConvertStep,
} from '../../../spec/service/folder-conversion.ts'
import { isOneOffSpec } from '../../../spec/service/service-spec.ts'
import { type Obstacle, refusal } from '../refusals.ts'

/** Throws SchedulerError. */
export const planConversion = (
  view: ClusterView,
  { dry_run: _, ...request }: ConversionRequest,
): FolderConversion => {
  const { state } = view
  const earlier = [...state.custody.conversions.values()].find(
    (each) =>
      each.project === request.project && isSameFolder(each, request) && each.phase !== 'failed',
  )
  if (earlier && isConverting(earlier))
    throw refuse(request, `${hostName(state, earlier.host)} is still at it; try again later`)
  if (earlier && (!awaitsUp(earlier) || earlier.volume !== request.volume))
    throw refuse(request, `it has become the volume ${earlier.key} already`)
  const { source, path = request.path, host, mounts } = earlier ?? locateFolder(view, request)
  const folder = { source, ...(path && { path }), host, mounts }
  // Services that wait for the volume do not start for a second copy.
  const phase = earlier ? 'stopping' : 'copying'
  const plan: FolderConversion = { ...request, ...folder, phase, switched: [] }
  const obstacle = checkOtherProjects(view, plan) ?? checkName(state, plan)
  if (obstacle) throw refuse(plan, obstacle)
  return plan
}

const refuse = (folder: Folder, reason: Obstacle) =>
  refusal(`convert ${folderName(folder)}`, reason)

const locateFolder = (view: ClusterView, request: ConversionRequest) => {
  const services = [...view.state.services].filter(
    ([key, { spec, deleting }]) =>
      projectOfKey(key) === request.project && !deleting && !isOneOffSpec(spec),
  )
  const binds = services.flatMap(([, { spec }]) => listBinds(spec))
  const folder = binds.find((bind) => isSameFolder(bind, request))
  if (!folder) {
    const names = [...new Set(binds.map(folderName))].join(', ')
    const text = `no deployed service of ${request.project} mounts it`
    const steps = [toUpStep('first deploy it with the folder')]
    throw refuse(request, names ? `${text}; they mount ${names}` : { text, steps })
  }
  if (isSystemPath(folder.source))
    throw refuse(request, 'it belongs to the running system, and holds no data; keep the mount')
  if (folder.hasCopy)
    throw refuse(request, 'no service writes to it, so it reaches other hosts as it is')
  const uses = services.flatMap(([key, { spec }]) =>
    listFolderMounts(spec, folder).map((mount) => ({ ...mount, key, spec })),
  )
  const global = uses.find(({ spec }) => spec.placement.is_global)
  if (global)
    throw refuse(request, `${global.key} has mode: global, and so its own data on each host`)
  const stray = uses.find(({ source }) => findSubpath(folder.source, source) === undefined)
  if (stray)
    throw refuse(request, {
      text: `it is deployed both as ${folder.source} and as ${stray.source}`,
      steps: [toUpStep('first deploy the whole project')],
    })
  const [host = '', ...others] = new Set(uses.flatMap(({ key }) => listHosts(view, key)))
  if (others.length > 0) {
    const names = [host, ...others].map((id) => hostName(view.state, id)).join(' and ')
    throw refuse(
      request,
      `${names} each have their own, and a volume is on one host; merge the folders there, and deploy their services with a constraint on node.hostname`,
    )
  }
  const mounts = uses.map(({ key, target, subpath }) => ({
    service: splitServiceKey(key)[1],
    target,
    subpath,
  }))
  return { ...folder, host, mounts }
}

/** Where a service runs, or else where it has run or would. */
const listHosts = (view: ClusterView, serviceKey: string): string[] => {
  const service = view.state.services.get(serviceKey)
  const owners = view.slots.flatMap(
    (slot) => (slot.serviceKey === serviceKey && slot.owner?.host) || [],
  )
  if (!service || owners.length > 0) return owners
  const slot = { key: toReplicaKey(serviceKey, 1), serviceKey, number: 1, service, claimants: [] }
  const fitting = [...view.state.hosts.keys()].filter(
    (id) => !checkConstraints(service, id, view.state),
  )
  return locateData(slot, view).at(-1) ?? (fitting.length > 0 ? fitting : [service.home])
}

const checkOtherProjects = (view: ClusterView, { project, source, host }: FolderConversion) => {
  const [other] =
    [...view.state.services].find(
      ([key, { spec, deleting }]) =>
        projectOfKey(key) !== project &&
        !deleting &&
        listFolderMounts(spec, { source }).length > 0 &&
        listHosts(view, key).includes(host),
    ) ?? []
  return (
    other &&
    `${other} of another project mounts it too; take that down, and afterwards give it the volume as an external one`
  )
}

/** Only an earlier copy of the same folder may be replaced, and even that is kept as superseded. */
const checkName = (state: ClusterState, plan: FolderConversion): Obstacle | undefined => {
  const { volume, project } = plan
  const earlier = state.custody.conversions.get(volume)
  const isTaken = earlier
    ? earlier.project !== project || !isSameFolder(earlier, plan)
    : isVolumeKnown(state, volume)
  return isTaken || listUsers(state, [{ name: volume }]).length > 0
    ? {
        text: `the volume ${volume} exists already`,
        steps: [toConvertStep('choose another name', plan, 'NAME')],
      }
    : undefined
}

export const isVolumeKnown = ({ hosts, volumes }: ClusterState, name: string): boolean =>
  [...hosts].some(([id, { data }]) => data.includes(name) || volumes.has(volumeKey(id, name)))
