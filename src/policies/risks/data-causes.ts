// Why no standby copy would take over a unit with data by itself.

import { findStandbyPolicy, listSpecs } from '../../scheduler/custody/data-unit.ts'
import { listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import { listStoredCopies } from '../../scheduler/custody/stored-copies.ts'
import { listLoggedRuns } from '../../scheduler/jobs/scheduled-runs.ts'
import { quorumMargin } from '../../scheduler/liveness.ts'
import type { ClusterState } from '../../scheduler/state.ts'
import { isNetworkShare } from '../../spec/container/network-share.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { checkTakeover } from '../custody/check-takeover.ts'
import { findFailoverObstacle } from '../custody/plan-failover.ts'
import type { RiskCause, StrandedUnit } from './cause.ts'
import { findHostCauses, listLiveHosts } from './host-causes.ts'
import { findWritableMountCauses } from './resource-causes.ts'

const UNKNOWN_ANONYMOUS_VOLUME: RiskCause = {
  code: 'anonymous-volume',
  subject: 'a path that its image or file declares',
}

const OTHER_CAUSES_FIRST = { text: 'first remove the causes above that rule out a standby copy' }

/** A global service would start on another host with data of its own. */
export const hasData = ({ after, serviceKeys }: StrandedUnit): boolean =>
  listSpecs(after.state, serviceKeys).some(
    ({ placement }) => placement.has_data && !placement.is_global,
  )

export const findDataCauses = (unit: StrandedUnit): RiskCause[] => {
  const uncopyable = unit.serviceKeys.flatMap((key) => findUncopyableData(key, unit.after.state))
  const causes = [
    ...uncopyable,
    ...(uncopyable.length > 0 ? findLaterProtection(unit) : findMissingProtection(unit)),
    ...findTargetCauses(unit),
  ]
  return causes.length > 0 ? causes : findCopyCauses(unit)
}

const listVolumes = ({ after, serviceKeys }: StrandedUnit): string[] => [
  ...new Set(listSpecs(after.state, serviceKeys).flatMap(({ placement }) => placement.volumes)),
]

const findUncopyableData = (source: string, state: ClusterState): RiskCause[] =>
  listSpecs(state, [source])
    .flatMap((spec): RiskCause[] => [
      ...(spec.placement.is_global ? [{ code: 'global-volume' as const }] : []),
      ...findWritableMountCauses(source, state),
      ...listDriverVolumes(spec).map((subject) => ({ code: 'volume-driver' as const, subject })),
    ])
    .map((cause) => ({ ...cause, source }))

export const listDriverVolumes = ({ host }: ServiceSpec): string[] =>
  (host.Mounts ?? []).flatMap(({ Source = '', VolumeOptions }) => {
    const { Name = 'local', Options = {} } = VolumeOptions?.DriverConfig ?? {}
    const isPlain = Name === 'local' && Object.keys(Options).length === 0
    return isPlain || isNetworkShare({ Name, Options }) ? [] : Source
  })

const findMissingProtection = (unit: StrandedUnit): RiskCause[] => {
  const volumes = listVolumes(unit)
  if (volumes.length > 0) return checkStandbyPolicy(unit, volumes)
  const known = listAnonymousVolumes(unit)
  return known.length > 0 ? known : [UNKNOWN_ANONYMOUS_VOLUME]
}

/** What the volumes beside uncopyable data lack. `up` refuses a standby copy while that data is there. */
const findLaterProtection = (unit: StrandedUnit): RiskCause[] => {
  const withDriver = listSpecs(unit.after.state, unit.serviceKeys).flatMap(listDriverVolumes)
  const volumes = listVolumes(unit).filter((name) => !withDriver.includes(name))
  const causes = volumes.length > 0 ? checkStandbyPolicy(unit, volumes) : listAnonymousVolumes(unit)
  return causes.map((cause) => ({ ...cause, steps: [OTHER_CAUSES_FIRST] }))
}

const checkStandbyPolicy = ({ after }: StrandedUnit, names: readonly string[]): RiskCause[] => {
  const { state, liveness } = after
  const volumes = names.map((name) => ({ name }))
  const policy = findStandbyPolicy(state, volumes)
  // The standby of one volume applies to all of the unit.
  if (!policy) return [{ code: 'no-standby', subject: volumes[0]?.name }]
  if (quorumMargin(liveness) <= 0) return [{ code: 'two-hosts' }]
  return policy.failover ? [] : [{ code: 'no-failover' }]
}

/** Their paths are known once a container has mounted them. */
const listAnonymousVolumes = ({ after, serviceKeys, deadHost }: StrandedUnit): RiskCause[] =>
  [...after.state.volumes.values()].flatMap(({ host, state, service, anonymous }) =>
    anonymous && host === deadHost && state !== 'unused' && serviceKeys.includes(service)
      ? { code: 'anonymous-volume' as const, subject: anonymous.target, source: service }
      : [],
  )

const findSeries = (unit: StrandedUnit) => {
  const names = listVolumes(unit)
  const all = listCurrentSeries(unit.after.state).filter(
    ({ from, volumes, isEnded }) =>
      from === unit.deadHost && !isEnded && volumes.some(({ name }) => names.includes(name)),
  )
  return all.findLast(({ copy }) => copy) ?? all.at(-1)
}

/** Data goes only to a host of the same architecture, and fails over only to where its copy is. */
const findTargetCauses = (unit: StrandedUnit): RiskCause[] => {
  const { after, deadHost } = unit
  const archOf = (id: string) => after.state.hosts.get(id)?.arch
  const alike = listLiveHosts(after).filter((id) => archOf(id) === archOf(deadHost))
  if (alike.length === 0) return [{ code: 'architecture', subject: archOf(deadHost) }]
  const to = findSeries(unit)?.to
  return findHostCauses(unit, to ? [to] : alike)
}

/** The volume of a scheduled job is created by its first run. */
const awaitsFirstRun = ({ after: { state }, serviceKeys }: StrandedUnit): boolean =>
  serviceKeys.every(
    (key) => state.services.get(key)?.spec?.schedule && listLoggedRuns(state, key).length === 0,
  )

/** Asks the rules by which the copy's host would decide. */
const findCopyCauses = (unit: StrandedUnit): RiskCause[] => {
  const { after, clock } = unit
  const series = findSeries(unit)
  const copy = listStoredCopies(after.state).find(({ id }) => id === series?.id)
  if (series?.error && !series.to)
    return [
      {
        code: 'other',
        subject: `the standby copy has no host: ${series.error}`,
        steps: series.steps,
      },
    ]
  if (!copy && awaitsFirstRun(unit)) return [{ code: 'no-run' }]
  if (!series || !copy || copy.lacks) return [{ code: 'no-copy' }]
  const obstacle = checkTakeover(after, copy) ?? findFailoverObstacle(after, series, clock)
  return obstacle
    ? [
        {
          code: 'other',
          subject: `the standby copy would not take over: ${obstacle.text}`,
          steps: obstacle.steps,
        },
      ]
    : []
}
