// Records what one `up` has changed, by comparing the records before and after it.
import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../../cluster/store/table.ts'
import { isInProject, splitServiceKey, toServiceKey } from '../../lib/replica-key.ts'
import { getRecord, putRecord, readRecords } from '../records/define-record.ts'
import {
  acmeDnsCodec,
  alertSettingsCodec,
  deployCodec,
  handlersCodec,
  routeCodec,
  serviceCodec,
} from '../records/kinds.ts'
import { type ClusterState, hostName, type ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { nextDeployNumber, trimDeploys } from './deploys.ts'
import { limitChanges, type NewRelease, type ReleaseSource } from './new-release.ts'
import { diffScheduling, listRenewedCopies } from './preview.ts'
import { MAX_RELEASES } from './retention.ts'

/** `removed`: the services that the same command has removed already. */
type DeployRequest = Omit<ReleaseSource, 'deploy'> & {
  project: string
  removed?: readonly string[] | undefined
}

type ProjectSettings = Readonly<Record<string, unknown>>

/** `apply` writes the edits of the deploy with that number. If it changes nothing, there is no deploy. */
export const recordDeploy = (
  table: Table,
  { self, state }: ClusterView,
  { project, user, git, removed = [] }: DeployRequest,
  apply: (deploy: number) => NewRelease[],
): NewRelease[] => {
  const number = nextDeployNumber(table, state, project)
  const settingsBefore = readProjectSettings(table, project)
  const released = apply(number)
  const settings = [
    ...diffProjectSettings(settingsBefore, readProjectSettings(table, project)),
    ...diffServiceSettings(table, state, project),
  ]
  if (released.length + removed.length + settings.length === 0) return released
  putRecord(table, deployCodec, `${project}/${number}.${self}`, {
    number,
    at: Math.round(table.now()),
    host: hostName(state, self),
    ...(user && { user }),
    ...(git && { git }),
    released: released.map((release) => {
      const before = findStableVersion(state.services.get(toServiceKey(project, release.service)))
      return { ...release, ...(before && { before }) }
    }),
    removed: limitChanges(removed),
    settings: limitChanges(settings),
  })
  trimDeploys(table, project, MAX_RELEASES)
  return released
}

/** An update that never finished is nothing to return to. */
const findStableVersion = (service: ServiceRecord | undefined): string | undefined =>
  service && !service.deleting
    ? ((!service.converged && service.rollbackTarget) || service.spec).version
    : undefined

const readProjectSettings = (table: Table, project: string): ProjectSettings => {
  const alerts = getRecord(table, alertSettingsCodec, project)
  const routes = table.records().filter(({ key }) => key.startsWith(routeCodec.key(`${project}/`)))
  const dns = getRecord(table, acmeDnsCodec, project)
  return {
    'alert receivers': alerts && [alerts.destinations, alerts.heartbeats],
    handlers: getRecord(table, handlersCodec, project),
    routes:
      routes.length > 0 &&
      new Map(
        [...readRecords(routes, routeCodec)].map(([key, record]) => [
          key,
          record.routes.map(({ earlierPorts: _, ...route }) => route),
        ]),
      ),
    acme_dns: dns && [dns.provider, dns.environment, dns.image, dns.resolvers],
  }
}

const diffProjectSettings = (before: ProjectSettings, after: ProjectSettings): string[] =>
  Object.keys(before)
    .filter((name) => !isDeepStrictEqual(before[name], after[name]))
    .map((name) => `${name} ${!before[name] ? 'added' : after[name] ? 'changed' : 'removed'}`)

/** Those that no rollback restores: it keeps the replica count and `standby`, and needs a release. */
const diffServiceSettings = (table: Table, before: ClusterState, project: string): string[] =>
  [...before.services].flatMap(([serviceKey, { spec, deleting }]) => {
    const next =
      isInProject(serviceKey, project) && getRecord(table, serviceCodec, serviceKey)?.spec
    if (!next || deleting) return []
    const scheduling = diffScheduling(spec, next)
    return [
      ...(spec.replicas === next.replicas ? [] : ['replicas']),
      ...(spec.version === next.version
        ? [...scheduling, ...listRenewedCopies(spec, next)]
        : scheduling.filter((name) => name === 'standby')),
    ].map((name) => `${name} of ${splitServiceKey(serviceKey)[1]}`)
  })
