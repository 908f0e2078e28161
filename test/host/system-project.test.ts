import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  advanceSystemProject,
  type SystemProjectStatus,
} from '../../src/host/ingress/advance-system-project.ts'
import { listHiddenRanges } from '../../src/host/ingress/plan-proxy.ts'
import { toProxyService } from '../../src/host/ingress/system-services.ts'
import { contains } from '../../src/lib/ip.ts'
import { findRisks } from '../../src/policies/risks/find-risks.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { setRoutes } from '../../src/scheduler/ingress/routes.ts'
import { writeEdits } from '../../src/scheduler/write-edits.ts'
import { parseIngressSettings } from '../../src/spec/ingress/settings.ts'
import { PROXY_SERVICE } from '../../src/spec/ingress/system-project.ts'
import { down, drain, listWrites, simulateWith } from '../policies/simulated-policies.ts'
import { spec as serviceSpec } from '../runtime/replicas/fixtures.ts'

const CAPABILITY_LABEL = 'io.serfnode.capability.ingress'

const deploy = ({ hosts = 3, oldHost = '', web = serviceSpec() } = {}) => {
  const statuses = new Map<string, SystemProjectStatus>()
  const sim = simulateWith(
    (host) => (view) => {
      if (host.id === oldHost) delete host.engineLabels[CAPABILITY_LABEL]
      else statuses.set(host.id, advanceSystemProject(host.table, view))
      return Infinity
    },
    { hosts },
  )
  const last = `h${hosts}`
  sim.up(last, { web })
  sim.on(last, (table) =>
    setRoutes(table, 'shop/web', [{ scheme: 'http', name: 'a.test', path: '', port: 80 }]),
  )
  sim.run(8_000)
  return {
    sim,
    statuses,
    record: () => sim.host(last).view?.state.services.get(PROXY_SERVICE),
    running: () =>
      sim.hosts.flatMap(({ id, containers }) => (containers.has(`${PROXY_SERVICE}/1`) ? id : [])),
  }
}

describe('the system project', () => {
  test('is written by one host, runs on all, and then causes no writes', () => {
    const { sim, record, running } = deploy()
    assert.deepEqual(running(), ['h1', 'h2', 'h3'])
    assert.deepEqual([record()?.versionVector, record()?.converged], [{ h1: 1 }, true])
    assert.deepEqual(listWrites(sim, 70_000), [])
  })

  test('is not current while a host has yet to see the record of new settings', () => {
    const { table, view } = deploy().sim.host('h3')
    assert.deepEqual(advanceSystemProject(table, view!), { isCurrent: true })
    table.put('setting/ingress_ports', '8080,8443')
    assert.deepEqual(advanceSystemProject(table, view!), { isCurrent: false })
  })

  test("has a subnet whose addresses never count as a visitor's", () => {
    const { sim, record } = deploy()
    const { ipv4 = '' } = Object.values(record()?.networks ?? {})[0]?.address ?? {}
    assert.deepEqual(
      listHiddenRanges(sim.host('h3').view!).map((range) => contains(range, ipv4)),
      [true],
    )
  })

  test('stays on a drained host', () => {
    const { sim, running } = deploy()
    drain(sim, 'h2')
    sim.run(8_000)
    assert.deepEqual(running(), ['h1', 'h2', 'h3'])
  })

  test('is no risk, and has no releases', () => {
    const view = deploy({ hosts: 2, oldHost: 'h1' }).sim.host('h2').view!
    assert.deepEqual([findRisks(view, 0), [...view.state.histories.keys()]], [[], ['shop/web']])
  })

  test('follows the settings after its writer has died', () => {
    const { sim, record } = deploy()
    sim.host('h1').kill()
    sim.host('h3').table.put('setting/ingress_ports', '8080,8443')
    sim.host('h3').table.put('setting/ingress_ipv6', 'on')
    sim.run(40_000)
    assert.deepEqual(
      record()?.spec.networking?.ports.map(({ published }) => published),
      ['8080', '8443'],
    )
    assert.ok(Object.values(record()?.networks ?? {})[0]?.layout.ipv6)
  })

  for (const [revision, isKept] of [
    [99, true],
    [0, false],
  ] as const) {
    test(
      isKept ? 'keeps the spec of a newer release' : 'replaces the spec of an older release',
      () => {
        const { sim, record } = deploy()
        const { spec, ...rest } = record()!
        const other = { ...spec, version: 'abcdef01', system: { ...spec.system!, revision } }
        sim.on('h3', (table) =>
          writeEdits(table, 'h3', [[PROXY_SERVICE, { ...rest, spec: other }]]),
        )
        sim.run(8_000)
        assert.equal(record()?.spec.version, isKept ? other.version : spec.version)
      },
    )
  }

  test('does not take the port of a service, and every host knows why', () => {
    const networking = toProxyService(parseIngressSettings({})).networking!
    const { statuses, record } = deploy({ web: { ...serviceSpec(), networking } })
    assert.equal(record(), undefined)
    assert.equal(statuses.get('h3')?.isCurrent, false)
    assert.match(
      statuses.get('h3')?.problem ?? '',
      /shop\/web both publish port 80; publish another port$/,
    )
  })

  test('ends with the last routed service, and so do the reports of absent hosts', () => {
    const { sim, running } = deploy()
    const { table } = sim.host('h1')
    const listKeys = () =>
      table
        .records()
        .flatMap(({ key }) => (/proxy/.test(key) ? key : []))
        .sort()
    for (const id of ['h2', 'h3']) {
      table.put(`proxy/${id}`, { digest: 'a' })
      sim.host(id).kill()
    }
    sim.run(40_000)
    sim.on('h1', (_, view) => updateHostSpec(table, view, 'h3', { forget: true }))
    sim.run(1_000)
    assert.deepEqual(listKeys(), ['proxy/h2', `service/${PROXY_SERVICE}`])
    down(sim)
    sim.run(8_000)
    assert.deepEqual(listKeys(), [])
    sim.host('h2').boot()
    sim.run(20_000)
    assert.deepEqual(running(), ['h3'])
  })
})
