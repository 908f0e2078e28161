// Chooses the host of a one-off container (`compose run`). Nothing is claimed: the client
// creates the container itself, and a volume that it creates appears in that host's record.

import { siblingServiceKey } from '../lib/replica-key.ts'
import type { Advice } from '../lib/steps.ts'
import { namespaceOwners } from '../spec/service/namespaces.ts'
import { hostBoundResources, type ServiceSpec } from '../spec/service/service-spec.ts'
import { findDataHold } from './custody/holds.ts'
import { isOrphaned } from './custody/orphaned-volumes.ts'
import { locateData } from './data-locality.ts'
import { describeAbsence } from './departed-hosts.ts'
import { SchedulerError } from './desired-state.ts'
import { checkConstraints } from './filters.ts'
import { isDegraded } from './health/host-health.ts'
import { findPathHome } from './mounted-paths.ts'
import { type ClusterState, hostName, type ServiceVersion } from './state.ts'
import type { ClusterView } from './view.ts'
import { describeLoss, findVolumes } from './volumes/lost-volumes.ts'

export type OneOffRequest = {
  serviceKey: string
  spec: ServiceSpec
  /** The command line mounts a path of this host. */
  usesLocalPath: boolean
}

/** The id of the host: this one, if it fits. Throws SchedulerError `conflict` if none does. */
export const placeOneOff = (view: ClusterView, request: OneOffRequest): string => {
  const { self, state } = view
  const service = { spec: request.spec, home: findHome(request, view) }
  const dataHosts = findDataHosts(request, service, view)
  const ownerHost = findOwnerHost(request, view)
  const candidates = preferring([service.home, self], dataHosts ?? [...state.hosts.keys()])
  // A replica stays with its data on a drained host, and so does a one-off container.
  const filterState = dataHosts || ownerHost ? withoutDrains(state) : state
  const reject = (hostId: string): string | undefined => {
    if (view.liveness.get(hostId) !== 'up') return describeAbsence(state, hostId)
    if (isDegraded(state, hostId)) return 'is degraded'
    if (ownerHost && hostId !== ownerHost.id) return `does not run ${ownerHost.service}`
    if (request.usesLocalPath && hostId !== self) return 'lacks the path that --volume mounts'
    return checkConstraints(service, hostId, filterState)
  }
  const chosen = candidates.find((hostId) => reject(hostId) === undefined)
  const { home } = service
  // The record of an unreachable host may be older than a volume that it has created.
  const mayHaveData =
    !dataHosts && isStateful(request.spec) && !checkConstraints(service, home, state)
  if (mayHaveData && view.liveness.get(home) !== 'up')
    throw refusal(request, `${hostName(state, home)} may have its data, but is unreachable`)
  const lost = findVolumes(state, request.serviceKey, request.spec).find(
    (volume) => (volume.host === chosen && volume.state === 'lost') || isOrphaned(state, volume),
  )
  const loss = lost && describeLoss(lost, state)
  if (loss) throw refusal(request, loss.text, loss.steps)
  const user = { key: `${request.serviceKey}/one-off`, service: { ...service, versionVector: {} } }
  const hold = chosen !== undefined && findDataHold(user, chosen, view)
  if (hold) throw refusal(request, `it waits for ${hold.awaits}`)
  if (chosen !== undefined) return chosen
  const rejections = candidates.map((id) => `${hostName(state, id)} ${reject(id)}`).join(', ')
  const names = dataHosts?.map((id) => hostName(state, id)).join(', ')
  throw refusal(
    request,
    names ? `its data is on ${names}, but ${rejections}` : `no host fits: ${rejections}`,
  )
}

const refusal = (
  { serviceKey }: OneOffRequest,
  reason: string,
  steps?: Advice['steps'],
): SchedulerError =>
  new SchedulerError('conflict', `cannot run ${serviceKey}: ${reason}`, { steps })

/** The host of the replica whose namespaces it joins. */
const findOwnerHost = (
  { serviceKey, spec }: OneOffRequest,
  { self, slots }: ClusterView,
): { id: string; service: string } | undefined => {
  const [service] = namespaceOwners(spec)
  if (service === undefined) return undefined
  const key = `${siblingServiceKey(serviceKey, service)}/1`
  // A global service has that replica on each host.
  const hosts = slots.flatMap((slot) => (slot.key === key && slot.owner?.host) || [])
  const id = hosts.includes(self) ? self : hosts[0]
  return id === undefined ? undefined : { id, service }
}

const isStateful = ({ placement }: ServiceSpec): boolean =>
  !placement.is_global && (placement.volumes.length > 0 || placement.has_folder)

/** The host to which the spec's paths refer, and on which its new volumes belong. */
const findHome = ({ serviceKey, spec }: OneOffRequest, { self, state }: ClusterView): string => {
  const stored = state.services.get(serviceKey)
  const origin = findPathHome(spec, state) ?? self
  if (!stored || stored.deleting || !state.hosts.has(stored.home)) return origin
  const resources = hostBoundResources(spec)
  const isBoundAsStored = resources.every((item) => hostBoundResources(stored.spec).includes(item))
  const dependsOnHome = resources.length > 0 || isStateful(spec)
  return isBoundAsStored && dependsOnHome ? stored.home : origin
}

/** The hosts that have all of its existing data. Undefined if there is none yet. */
const findDataHosts = (
  request: OneOffRequest,
  service: ServiceVersion,
  view: ClusterView,
): string[] | undefined => {
  const { serviceKey, spec } = request
  if (!isStateful(spec)) return undefined
  // It shares the directories of the first replica, but not its anonymous volumes.
  const key = `${serviceKey}/${spec.placement.has_folder ? 1 : 'one-off'}`
  const slot = {
    key,
    serviceKey,
    number: 1,
    service: { ...service, versionVector: {} },
    claimants: [],
  }
  const [first, ...others] = locateData(slot, view)
  const common = first?.filter((hostId) => others.every((hosts) => hosts.includes(hostId)))
  if (common?.length !== 0) return common
  const names = new Set([first ?? [], ...others].flat().map((id) => hostName(view.state, id)))
  throw refusal(request, `parts of its data are on ${[...names].join(' and ')}`)
}

const preferring = (preferred: readonly string[], hostIds: readonly string[]): string[] => [
  ...new Set([...preferred.filter((id) => hostIds.includes(id)), ...hostIds]),
]

const withoutDrains = (state: ClusterState): ClusterState => ({
  ...state,
  hostSpecs: new Map([...state.hostSpecs].map(([id, spec]) => [id, { ...spec, isDrained: false }])),
})
