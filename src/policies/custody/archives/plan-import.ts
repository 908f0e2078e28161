// Whether the data of an archive may take the names of volumes on this host, and by which handover. Pure.

import { shellQuote } from '../../../lib/strings.ts'
import { listSpecs, listUsers, listVolumesOn } from '../../../scheduler/custody/data-unit.ts'
import { currentGeneration } from '../../../scheduler/custody/handovers.ts'
import {
  type DataVolume,
  type Handover,
  volumeNames,
  type WaitingImport,
} from '../../../scheduler/custody/records.ts'
import { SEE_PS } from '../../../scheduler/custody/volume-steps.ts'
import { checkPlacementConstraints, isDrained } from '../../../scheduler/filters.ts'
import { isRemovedHost, REMOVED_HOST_MESSAGE } from '../../../scheduler/host-removal.ts'
import { isDown } from '../../../scheduler/liveness.ts'
import { type ClusterState, hostName } from '../../../scheduler/state.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import type { PlacementConstraint } from '../../../spec/service/service-spec.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import type { SetVolume } from '../../../spec/service/volume-sets.ts'
import { listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import { checkMovable, checkTarget } from '../check-target.ts'
import { overlap } from '../plan-standby.ts'
import { chooseGeneration, findMove } from '../promotion.ts'
import { type Obstacle, refusal } from '../refusals.ts'
import { findCurrentHost } from './volume-sets.ts'

export type SetImport = {
  /** That of the incoming volumes on this host. */
  id: string
  volumes: readonly SetVolume[]
  /** Stand in for those of services that are not deployed yet. */
  constraints?: readonly PlacementConstraint[] | undefined
  /** The caller can tell its user that the rest of the set is missing. */
  mayWait?: boolean
}

export type ImportPlan = {
  /** Holds only if nothing is missing. */
  handover: Handover
  missing: string[]
  /** Those that complete the set. */
  earlier: WaitingImport[]
}

/** Throws SchedulerError. */
export const planImport = (view: ClusterView, request: SetImport, clock: number): ImportPlan => {
  const { self, state, liveness } = view
  const given = request.volumes.map((volume) => toDataVolume(state, volume))
  const names = volumeNames(given)
  const services = listUsers(state, given)
  const declared = listSpecs(state, services).flatMap(({ placement }) => placement.volumes)
  const [holder] = [...names, ...declared].flatMap((name) => findCurrentHost(view, name) ?? [])
  const from = holder ?? self
  const others = (from === self ? [] : listVolumesOn(state, services, from)).filter(
    ({ name }) => !names.includes(name),
  )
  const obstacle =
    checkRivals(view, given, request) ??
    checkMove(view, from, [...given, ...others]) ??
    checkHost(view, services, holder, request) ??
    checkOthers(view, others, from, request)
  if (obstacle) throw refusal(`import ${listVolumes({ volumes: names })}`, obstacle)

  const earlier = listWaitingImports(view).filter(({ name }) => volumeNames(others).includes(name))
  const volumes = [...given, ...others]
  return {
    handover: {
      id: request.id,
      volumes,
      generation: isDown(liveness.get(from))
        ? chooseGeneration(view, { from, volumes })
        : currentGeneration(state, volumes) + 1,
      from,
      to: self,
      at: clock,
      via: 'import',
      ...(earlier.length > 0 && { earlier }),
    },
    missing: volumeNames(others).filter((name) => !volumeNames(earlier).includes(name)),
    earlier,
  }
}

/** Those whose data is still there, and whose volume has not been handed over since. */
export const listWaitingImports = ({ self, state }: ClusterView): WaitingImport[] =>
  (state.custody.hosts.get(self)?.imports ?? []).filter(
    ({ name, id, generation }) =>
      generation === currentGeneration(state, [{ name }]) &&
      state.hosts.get(self)?.data.includes(copyName(name, 'incoming', id)),
  )

/** What the cluster knows of a volume counts for more than what an archive says. */
const toDataVolume = (state: ClusterState, { name, service, anonymous }: SetVolume): DataVolume => {
  const record = [...state.volumes.values()].find((each) => each.name === name)
  if (record) return { name, service: record.service, anonymous: record.anonymous }
  if (!anonymous) return { name, service: listUsers(state, [{ name }])[0] ?? service }
  const { number, target, by_image: byImage } = anonymous
  return { name, service, anonymous: { number, target, byImage } }
}

/** A handover that is only decided has no generation yet that this one could exceed. */
const checkRivals = (
  { self, state }: ClusterView,
  volumes: readonly DataVolume[],
  { id }: SetImport,
): Obstacle | undefined =>
  state.custody.hosts
    .get(self)
    ?.promotions?.some((each) => each.id !== id && overlap(each.volumes, volumes))
    ? { text: 'it is already being replaced', steps: [SEE_PS] }
    : undefined

/** The move would end in the same generation, and win. */
const checkMove = (
  { state, liveness }: ClusterView,
  from: string,
  volumes: readonly DataVolume[],
): Obstacle | undefined =>
  !isDown(liveness.get(from)) && findMove(state, { from, volumes })
    ? {
        text: 'it is being moved',
        steps: [
          {
            text: 'repeat this afterwards, or first give that up with',
            command: `serfnode move --cancel ${shellQuote(listUsers(state, volumes)[0] ?? 'SERVICE')}`,
          },
        ],
      }
    : undefined

const checkHost = (
  view: ClusterView,
  services: readonly string[],
  holder: string | undefined,
  { constraints = [] }: SetImport,
): Obstacle | undefined => {
  const { self, state } = view
  if (isRemovedHost(state, self)) return REMOVED_HOST_MESSAGE
  const isGlobal = listSpecs(state, services).some(({ placement }) => placement.is_global)
  const isMove = (holder ?? self) !== self
  const immovable = checkMovable(state, isMove || isGlobal ? services : [])
  if (immovable) return immovable
  if (holder === self) return undefined
  if (holder && services.length > 0 && view.liveness.get(holder) === 'unattended')
    return `its services still run on ${hostName(state, holder)}, whose node is stopped; start that node, or switch that host off`
  const host = state.hosts.get(self)
  const unfit =
    checkTarget(view, services, holder ?? self, self) ??
    (isDrained(state, self) ? 'is drained' : undefined) ??
    (host && services.length === 0
      ? checkPlacementConstraints(constraints, { hostId: self, host, state })
      : undefined)
  return unfit && `${hostName(state, self)} ${unfit}`
}

/** `others` are the volumes of the set that would stay behind. Those of a lost host may follow. */
const checkOthers = (
  { state, liveness }: ClusterView,
  others: readonly DataVolume[],
  from: string,
  { mayWait }: SetImport,
): string | undefined => {
  if (others.length === 0) return undefined
  const names = volumeNames(others)
  const fact = `its services also use ${listVolumes({ volumes: names })} on ${hostName(state, from)}`
  if (!isDown(liveness.get(from))) return `${fact}; import it there`
  const foreign = listSpecs(state, listUsers(state, others))
    .flatMap(({ host }) => host.Mounts ?? [])
    .find(({ Source = '', VolumeOptions }) => {
      const { Name = 'local', Options = {} } = VolumeOptions?.DriverConfig ?? {}
      return names.includes(Source) && (Name !== 'local' || Object.keys(Options).length > 0)
    })
  if (foreign)
    return `${fact}, and ${foreign.Source} has a driver or driver_opts; see "Folders and other drivers" in docs/reference/volumes.md`
  return mayWait ? undefined : `${fact}; to import them in turn, update the serfnode command`
}
