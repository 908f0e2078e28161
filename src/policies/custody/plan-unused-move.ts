// The move of volumes that no deployed service uses. `down` has deleted the specs that tell which of them
// belong together, so all those of a project go to one host. Pure.

import { projectOfKey } from '../../lib/replica-key.ts'
import { listUsers } from '../../scheduler/custody/data-unit.ts'
import { findHolder, findOpenHandover } from '../../scheduler/custody/handovers.ts'
import type { DataVolume } from '../../scheduler/custody/records.ts'
import { listFolderUsers } from '../../scheduler/data-locality.ts'
import { isDrained } from '../../scheduler/filters.ts'
import { type ClusterState, hostName, type VolumeRecord } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { chooseTarget } from './check-target.ts'

const isCurrent = (state: ClusterState, { name, host }: VolumeRecord): boolean =>
  state.hosts.has(host) &&
  (findHolder(state, name) ?? host) === host &&
  !findOpenHandover(state, name, host)

/** The volumes whose current data is on this host, by name. */
export const listOwnVolumes = ({ self, state }: ClusterView): DataVolume[] =>
  [...state.volumes.values()]
    .filter((record) => record.host === self && isCurrent(state, record))
    .map(({ name, service, anonymous }) => ({ name, service, ...(anonymous && { anonymous }) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))

/** As with `mode: global`. A handover would replace the data there, or have it ignored. */
const checkNamesake = ({ self, state }: ClusterView, { name }: DataVolume): string | undefined => {
  const other = [...state.volumes.values()].find(
    (record) => record.name === name && record.host !== self && isCurrent(state, record),
  )
  return other && `${hostName(state, other.host)} has a volume ${name} of its own`
}

/** Its service could not start away from that folder, and may use any volume of its project. */
const checkFolders = ({ self, state }: ClusterView, project: string): string | undefined => {
  const service = listFolderUsers(state.hosts.get(self) ?? { dataUsedAt: {} }).find(
    (key) => projectOfKey(key) === project && !state.services.has(key),
  )
  return (
    service &&
    `${service} has written to a mounted folder, and only a deployed project tells which volumes must stay with that; see "Projects that are down" in docs/reference/volumes.md`
  )
}

/** The unused volumes of that service and of its project. Undefined if the service has none here. */
export const planUnusedMove = (
  view: ClusterView,
  serviceKey: string,
): { volumes: DataVolume[]; obstacle: string | undefined } | undefined => {
  const project = projectOfKey(serviceKey)
  const unused = listOwnVolumes(view).filter(
    (volume) =>
      projectOfKey(volume.service ?? '') === project &&
      listUsers(view.state, [volume]).length === 0,
  )
  const own = unused.filter(({ service }) => service === serviceKey)
  if (own.length === 0) return undefined
  const volumes = unused.filter((volume) => !checkNamesake(view, volume))
  return volumes.some((volume) => own.includes(volume))
    ? { volumes, obstacle: checkFolders(view, project) }
    : { volumes: own, obstacle: own.map((volume) => checkNamesake(view, volume)).join(', ') }
}

/** Where this host has last sent volumes of the project, which a service may mount beside the unused ones. */
const findProjectTarget = ({ self, state }: ClusterView, serviceKey: string) =>
  state.custody.hosts
    .get(self)
    ?.moves.findLast(
      ({ phase, volumes }) =>
        phase === 'done' &&
        volumes.some(({ service = '' }) => projectOfKey(service) === projectOfKey(serviceKey)),
    )?.to

export const chooseUnusedTarget = (
  view: ClusterView,
  serviceKey: string,
  candidates: readonly string[],
): ReturnType<typeof chooseTarget> => {
  const chooseAmong = (ids: readonly string[]) =>
    chooseTarget(view, [], ids, (id) => (isDrained(view.state, id) ? 'is drained' : undefined))
  const preferred = chooseAmong(
    candidates.filter((id) => id === findProjectTarget(view, serviceKey)),
  )
  return preferred.to === undefined ? chooseAmong(candidates) : preferred
}
