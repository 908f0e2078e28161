// What `up` sets besides containers, in one form that can be compared and shown. Pure.

import { stableHash } from '../lib/hash.ts'
import { isInProject, splitServiceKey } from '../lib/replica-key.ts'
import type { ClusterState } from '../scheduler/state.ts'
import { listReceivers } from '../spec/service/alert-receivers.ts'
import type { AlertSettings } from '../spec/service/policies.ts'
import type { ProjectHandler } from '../spec/service/project-handlers.ts'
import { isOneOffSpec, type ServiceSpec } from '../spec/service/service-spec.ts'
import { listProtections, type ProtectionView, toProtectionView } from './custody-view.ts'
import {
  describeAutoscale,
  describeProtection,
  describeSchedule,
  formatPeriod,
} from './text/setting-texts.ts'

export type SettingView = {
  kind: 'alerts' | 'handler' | 'schedule' | 'autoscale' | 'protection' | 'route' | 'acme_dns'
  name: string
  /** For people, and without secrets. */
  value: string
  /** Changes with what `value` leaves out. */
  hash: string
}

type NamedSpecs = [name: string, spec: ServiceSpec][]

type ProjectWide = {
  alerts?: AlertSettings | undefined
  handlers?: readonly ProjectHandler[] | undefined
}

const setting = (
  kind: SettingView['kind'],
  name: string,
  value: string,
  hash = '',
): SettingView => ({ kind, name, value, hash })

export const listProjectSettings = ({ alerts, handlers = [] }: ProjectWide): SettingView[] => [
  ...listReceivers(alerts ? [['', alerts]] : []).map(({ id, name, format, periodMs }) => {
    const period = `${format === 'heartbeat' ? 'every' : 'resolved after'} ${formatPeriod(periodMs)}`
    return setting('alerts', name, period, id)
  }),
  ...handlers.map((handler) =>
    setting('handler', handler.name, `on ${handler.events.join(', ')}`, stableHash(handler)),
  ),
]

/** It has the volumes of all projects, since they may share one. */
export const listServiceSettings = (state: ClusterState, project: string): SettingView[] =>
  listSpecSettings(listProjectSpecs(state, project), listProtections(state))

const listOwnProtections = (specs: NamedSpecs): ProtectionView[] => {
  const policies = specs.flatMap(([, { standby, placement }]) =>
    standby ? placement.volumes.map((volume) => [volume, standby] as const) : [],
  )
  return [...new Map(policies)].map(([volume, policy]) => toProtectionView(volume, policy))
}

export const listSpecSettings = (
  specs: NamedSpecs,
  protections = listOwnProtections(specs),
): SettingView[] => [
  ...specs.flatMap(([name, { schedule, autoscale }]) => [
    ...(schedule ? [setting('schedule', name, describeSchedule(schedule))] : []),
    ...(autoscale ? [setting('autoscale', name, describeAutoscale(autoscale))] : []),
  ]),
  ...protections.map((each) =>
    setting('protection', each.volume, describeProtection(each), each.hash),
  ),
]

export const listProjectSpecs = (state: ClusterState, project: string): NamedSpecs =>
  [...state.services]
    .filter(
      ([key, { spec, deleting }]) => isInProject(key, project) && !deleting && !isOneOffSpec(spec),
    )
    .map(([key, { spec }]) => [splitServiceKey(key)[1], spec])
