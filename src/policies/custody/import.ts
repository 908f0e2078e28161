// Gives the name of a volume to the data of an archive.

import { findOutdatedHost, listUsers, listVolumesOn } from '../../scheduler/custody/data-unit.ts'
import { currentGeneration, findHolder } from '../../scheduler/custody/handovers.ts'
import type { Handover } from '../../scheduler/custody/records.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { checkMovable, checkTarget } from './check-target.ts'

/** The handover that makes the incoming volume `id` on this host the volume `name`. Throws SchedulerError. */
export const planImport = (
  view: ClusterView,
  name: string,
  id: string,
  clock: number,
): Handover => {
  const { self, state } = view
  const records = [...state.volumes.values()].filter(
    (each) => each.name === name && state.hosts.has(each.host),
  )
  const from =
    findHolder(state, name) ??
    (records.find((each) => each.state !== 'unused') ?? records[0])?.host ??
    self
  const { service, anonymous } = records.find(({ host }) => host === from) ?? {}
  const services = listUsers(state, [{ name, service, anonymous }])
  const obstacle = findImportObstacle(view, name, services, from)
  if (obstacle) throw new SchedulerError('conflict', `cannot import ${name}: ${obstacle}`)
  const volumes = [{ name, service: service ?? services[0], anonymous }]
  return {
    id,
    volumes,
    generation: currentGeneration(state, volumes) + 1,
    from,
    to: self,
    at: clock,
    via: 'import',
  }
}

const findImportObstacle = (
  view: ClusterView,
  name: string,
  services: readonly string[],
  from: string,
): string | undefined => {
  const { self, state } = view
  const isGlobal = services.some((key) => state.services.get(key)?.spec.placement.is_global)
  if (from === self && !isGlobal && !findOutdatedHost(state)) return undefined
  const other = listVolumesOn(state, services, from).find((volume) => volume.name !== name)
  const unfit = checkTarget(view, services, from, self)
  return (
    checkMovable(state, services) ??
    (other && `its services also use ${other.name} on ${hostName(state, from)}; import it there`) ??
    (unfit && `${hostName(state, self)} ${unfit}`)
  )
}
