import type { TaskStatus } from '../spec/task/status.ts'
import { checkConstraints } from './filters.ts'
import { isDown } from './liveness.ts'
import type { Slot } from './slots.ts'
import { hostName, splitServiceKey } from './state.ts'
import type { ClusterView } from './view.ts'

export type HostView = {
  id: string
  name: string
  /** The member name of its node. */
  member: string
  /** `missing`: not long enough for others to take over. */
  state: 'up' | 'starting' | 'drained' | 'missing' | 'gone'
  labels: Readonly<Record<string, string>>
  /** How many replicas it has, with those that are about to go. */
  replicas: number
  fetching: readonly string[]
  warnings: readonly string[]
}

export type ReplicaView = {
  project: string
  service: string
  number: number
  /** The id of its host, or of the one that it is about to go to. */
  host?: string
  /** Of a global service: the id of the host that it is for. */
  only?: string
  ready: boolean
  /** It is on its way to a host. */
  moving: boolean
  /** Which rule put it there, and when. */
  why?: string
  since?: string
  /** Why it runs nowhere, or cannot leave its host. */
  stuck?: string
  /** By id: why a host cannot have it. */
  unfit: Readonly<Record<string, string>>
  status?: TaskStatus
}

/** Which replica runs where, and why. */
export type PlacementView = {
  self: string
  hosts: readonly HostView[]
  replicas: readonly ReplicaView[]
  notices: readonly { text: string; time: string }[]
}

const NOTICE_MS = 24 * 3_600_000

/** What people should know of the last day; `clock` in Unix ms. */
export const currentNotices = ({ work }: ClusterView, clock: number): PlacementView['notices'] =>
  [...work.notices].flatMap(([key, { text, at }]) => {
    const isCurrent = at > clock - NOTICE_MS && work.services.has(key.slice(key.indexOf('/') + 1))
    return isCurrent ? { text, time: new Date(at).toISOString() } : []
  })

const shownReplica = (slot: Slot, { work, presence }: ClusterView): ReplicaView => {
  const { name, number, service, owner, next, holders } = slot
  const [project, called] = splitServiceKey(name)
  const isHere = presence.get(owner?.host ?? '') === 'here'
  const copy = !next && (isHere || !owner?.claim.copy?.serves) ? owner?.claim.copy : undefined
  const unfit: Record<string, string> = {}
  for (const id of work.hosts.keys()) {
    const why = checkConstraints(service, id, work)
    if (why !== undefined) unfit[id] = why
  }
  const isBound = owner && service.spec.placement.has_data && unfit[owner.host] !== undefined
  const stuck =
    slot.stuck ??
    (isBound
      ? `stays with its data, though ${hostName(work, owner.host)} ${unfit[owner.host]}`
      : undefined)
  const isHandedOver = holders.filter(({ host }) => presence.get(host) === 'here').length > 1
  const isOpen =
    stuck === undefined && (owner?.claim.phase !== 'held' || owner.leaves !== undefined)
  return {
    project,
    service: called,
    number,
    unfit,
    ...(slot.only && { only: slot.only }),
    ...(next ??
      (owner && {
        host: owner.host,
        why: owner.claim.why,
        since: new Date(owner.claim.born).toJSON(),
      })),
    ready: copy !== undefined && (copy.isReady || copy.serves === 'ready'),
    moving: isHandedOver || isOpen,
    ...(stuck !== undefined && { stuck }),
    ...(copy && { status: copy.status }),
  }
}

export const toPlacementView = (view: ClusterView, clock: number): PlacementView => {
  const { self, work, presence, slots } = view
  const hosts = [...work.hosts].map(([id, host]): HostView => {
    const { isDrained, labels = {} } = work.orders.get(id) ?? {}
    const isHere = presence.get(id) === 'here'
    const away = isDown(presence.get(id)) ? 'gone' : 'missing'
    return {
      id,
      name: host.name,
      member: host.member,
      labels,
      state: !isHere ? away : isDrained ? 'drained' : host.isWaking ? 'starting' : 'up',
      replicas: isHere ? Object.keys(host.claims).length : 0,
      fetching: isHere ? host.fetching : [],
      warnings: Object.entries(isHere ? host.ports : {}).flatMap(([project, { trouble }]) =>
        trouble === undefined ? [] : `the ports of ${project} are not open: ${trouble}`,
      ),
    }
  })
  return {
    self,
    hosts: hosts.sort((a, b) => (a.name < b.name ? -1 : 1)),
    replicas: slots.map((slot) => shownReplica(slot, view)),
    notices: currentNotices(view, clock),
  }
}
