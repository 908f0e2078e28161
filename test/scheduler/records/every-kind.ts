import { createTable, type Table } from '../../../src/cluster/store/table.ts'
import { recordReceiverError, recordSent } from '../../../src/policies/alerts/alert-records.ts'
import { setAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { requestRun } from '../../../src/policies/schedules/advance-schedules.ts'
import { voteOnRun } from '../../../src/policies/schedules/votes.ts'
import { EMPTY_CUSTODY } from '../../../src/scheduler/custody/records.ts'
import { writeHostSettings } from '../../../src/scheduler/host-settings.ts'
import { recordDeployedImages } from '../../../src/scheduler/images/deployed-images.ts'
import { setProjectHandlers } from '../../../src/scheduler/project-handlers.ts'
import { putRecord } from '../../../src/scheduler/records/define-record.ts'
import * as kinds from '../../../src/scheduler/records/kinds.ts'
import { createStateDecoder } from '../../../src/scheduler/records/state-reader.ts'
import { putKeptSpec, putRelease } from '../../../src/scheduler/releases/history-codec.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { HOST, HOST_SPEC, MOVE, NOTICE, SERVICE } from './first-release.ts'

const at = 1_800_000_000_000
const service = kinds.serviceCodec.decode(SERVICE)!
const { spec } = service

/** A table with records of every kind. A kind that has a function to write it goes through that. */
export const writeEveryKind = (): Table => {
  const table = createTable({ by: 'h1', incarnation: '1', now: () => at })
  for (const write of [
    writePlacement,
    writeData,
    writeProject,
    writeSchedule,
    writeAlerts,
    writeIngress,
  ])
    write(table)
  return table
}

const viewOf = (table: Table): ClusterView => ({
  self: 'h1',
  state: createStateDecoder()(table.records()),
  liveness: new Map([['h1', 'up']]),
  slots: [],
})

const writePlacement = (table: Table): void => {
  putRecord(table, kinds.serviceCodec, 'shop/web', service)
  putRecord(table, kinds.serviceCodec, 'shop/removed', { versionVector: { h1: 2 } })
  putRecord(table, kinds.hostCodec, 'h1', kinds.hostCodec.decode(HOST)!)
  putRecord(table, kinds.hostSpecCodec, 'h2', kinds.hostSpecCodec.decode(HOST_SPEC)!)
  putRecord(table, kinds.moveCodec, 'shop/web/1', kinds.moveCodec.decode(MOVE)!)
  putRecord(table, kinds.noticeCodec, 'twice/shop/web', NOTICE)
  putRecord(table, kinds.autoscaleCodec, 'shop/web', {
    steps: [{ at, from: 1, to: 2, reason: 'load' }],
  })
  writeHostSettings(table, { api_token: 'token' })
}

const writeData = (table: Table): void => {
  const volume = { name: 'shop_data', service: 'shop/web' }
  const transfer = { id: 'ab12', volumes: [volume], generation: 1, to: 'h1', at }
  putRecord(table, kinds.volumeCodec, 'h1/shop_data', { host: 'h1', state: 'used', ...volume })
  putRecord(table, kinds.handoverCodec, 'ab12', { ...transfer, from: 'h2', via: 'move' })
  putRecord(table, kinds.handoverDoneCodec, 'ab12/h1', { at })
  putRecord(table, kinds.conversionCodec, 'shop_data', {
    id: '20270115-020011-ab12',
    project: 'shop',
    source: '/srv/data',
    volume: 'shop_data',
    key: 'data',
    host: 'h1',
    mounts: [{ service: 'db', target: '/data', subpath: '' }],
    phase: 'done',
    switched: ['db'],
  })
  putRecord(table, kinds.protectionCodec, 'shop_data', {
    project: 'shop',
    standby: { every: 5_000, max_age: 9_000, consistency: 'pause', max_pause: 1_000 },
  })
  putRecord(table, kinds.custodyCodec, 'h2', {
    ...EMPTY_CUSTODY,
    moves: [{ ...transfer, phase: 'done' }],
  })
}

const writeProject = (table: Table): void => {
  const { version } = spec
  const image = { name: 'app', id: 'sha256:1', mark: 'mark' }
  putRelease(table, 'shop/web', { id: 'r1', number: 1, version, versionVector: { h1: 1 }, image })
  const released = [{ service: 'web', number: 1, version: 'b', before: 'a' }]
  putRecord(table, kinds.deployCodec, 'shop/1.h1', {
    number: 1,
    at,
    host: 'h1',
    released,
    removed: [],
    settings: [],
  })
  putKeptSpec(table, 'shop/web', version, { spec, home: 'h1' })
  recordDeployedImages(table, viewOf(table), 'shop', { services: { web: spec } })
  setProjectHandlers(table, 'shop', [
    { name: 'on.sh', events: ['user:deploy'], content: 'Cg==', run_on: 'one' },
  ])
}

const writeSchedule = (table: Table): void => {
  const placement = { ...spec.placement, constraints: [], of_home: [] }
  const job = {
    ...spec,
    placement,
    replicas: 1,
    needs: [],
    ports: [],
    schedule: { cron: '0 * * * *', deadline: 1_000 },
  }
  const run = {
    id: 'eeeeeeee',
    host: 'h1',
    reason: 'fits',
    trigger: { plannedAt: at },
    awaitsVotes: true,
  }
  putRecord(table, kinds.serviceCodec, 'shop/job', {
    spec: job,
    home: 'h1',
    versionVector: { h1: 1 },
  })
  putRecord(table, kinds.scheduleCodec, 'shop/job', { expression: '0 * * * *', nextAt: at, run })
  putRecord(table, kinds.runLogCodec, 'shop/job/1/h1', {
    runs: [
      { id: 'ffffffff', version: spec.version, state: 'succeeded', member: 'm', startedAt: at },
    ],
  })
  voteOnRun(table, viewOf(table), 'shop/job')
  requestRun(table, viewOf(table), 'shop/job')
}

const writeAlerts = (table: Table): void => {
  const fault = {
    id: 'host/h2',
    kind: 'host-lost',
    severity: 'warning',
    summary: 'h2 is lost',
  } as const
  const problem = { ...fault, title: 'h2 is lost', symptoms: [fault] }
  setAlertSettings(table, 'shop', {
    destinations: [],
    heartbeats: ['http://127.0.0.1/beat'],
    heartbeat_interval: 1_000,
    resolve_after: 1_000,
  })
  recordSent(table, 'hook', { status: 'firing', problem, openedAt: at, sentAt: at, relapses: 0 })
  recordReceiverError(table, 'hook', 'refused')
  putRecord(table, kinds.reportedCodec, 'risks', { digest: 'ab12' })
}

const writeIngress = (table: Table): void => {
  const [name, key, issuer] = ['a.test', 'K', 'local']
  const route = {
    name,
    path: '/api',
    scheme: 'https',
    port: 81,
    strip_path: true,
    redirect_from: ['b.test'],
    users: [{ name: 'ann', hash: `$5$salt$${'a'.repeat(43)}` }],
    allow: ['10.0.0.0/8'],
    certificate: { chain: 'C', key },
    since: at,
    earlierPorts: { ab12: 80 },
  } as const
  putRecord(table, kinds.routeCodec, 'shop/web', { routes: [route] })
  putRecord(table, kinds.acmeDnsCodec, 'shop', { provider: 'exec', environment: { A: 'b' } })
  putRecord(table, kinds.proxyReportCodec, 'h1', { digest: 'ab12', thumbprint: 'T' })
  putRecord(table, kinds.floatingReportCodec, 'h1', {
    address: '10.0.0.50',
    state: 'holding',
    mac: '02:00:00:00:00:01',
  })
  putRecord(table, kinds.certificateCodec, 'a.test/1', {
    chain: 'C',
    key,
    name,
    issuer,
    notBefore: 1,
    notAfter: 3,
    renewAt: 2,
  })
  putRecord(table, kinds.orderFailureCodec, name, {
    reason: 'r',
    count: 1,
    at: 1,
    retryAt: 2,
    issuer,
    host: 'h1',
  })
  putRecord(table, kinds.orderBudgetCodec, 'cluster', { fullAt: 1 })
  putRecord(table, kinds.acmeAccountCodec, 'cluster', { key })
  putRecord(table, kinds.localAuthorityCodec, 'a1', { root: 'R', key, createdAt: 1, secretId: 's' })
  putRecord(table, kinds.retiredKeyCodec, 'k1', { key, directory: 'https://ca.test/dir' })
}
