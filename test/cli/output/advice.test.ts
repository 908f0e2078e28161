// What hosts advise reaches each printer with the flag that chooses the cluster.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { renderJobs } from '../../../src/cli/output/job-table.ts'
import { renderNodes } from '../../../src/cli/output/node-table.ts'
import { renderPlacement } from '../../../src/cli/output/replica-table.ts'
import { renderUrls } from '../../../src/cli/output/url-table.ts'
import { toWarnings } from '../../../src/lib/steps.ts'
import type { Screen } from '../../../src/lib/terminal/screen.ts'
import { toRiskPrefixes } from '../../../src/operations/hosts/report-risks.ts'
import { findServiceFailure } from '../../../src/operations/project/outcome.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { summarizeRisks } from '../../../src/views/text/describe-risks.ts'
import { diagnoseView } from '../../policies/simulated-policies.ts'
import { DAILY, scheduled, simulateSchedule } from '../../policies/simulated-schedules.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { deployed, job, needing, serviceOn } from '../../scheduler/job-fixtures.ts'
import type { Simulation } from '../../scheduler/simulation.ts'

const PREFIX = 'serfnode -c shop'
const screen = { paint: (_, text) => text } as Screen
const DATA = { placement: placed({ has_data: true, volumes: ['data'] }).placement }

const pruneData = (sim: Pick<Simulation, 'hosts' | 'run'>): void => {
  for (const host of sim.hosts) {
    host.containers.clear()
    host.data.clear()
    host.wakeAt = 0
  }
  sim.run(10_000)
}

describe('advice with the prefix of the cluster', () => {
  test('is in the note of a replica', () => {
    const sim = deployed({ db: spec(DATA) })
    pruneData(sim)
    const placement = toPlacementView(sim.host('h2').view!, 0)
    const text = renderPlacement(placement, { ...placement, members: [] }, screen, 0, PREFIX)
    assert.match(text, /db\.1 .*: serfnode -c shop volume forget data/)
  })

  test('is in the failure of up', () => {
    const sim = deployed({ db: spec({ image: 'bad' }), web: needing('db', 'service_healthy') })
    const web = serviceOn(sim, 'h2', 'web')
    const versions = new Map([['web', web.version]])
    const failure = findServiceFailure([web], versions, [], { command: PREFIX })
    assert.match(`${failure?.message}`, /db failed; see why with: serfnode -c shop logs db$/)
  })

  test('is in the note of a scheduled job that cannot run', () => {
    const sim = simulateSchedule(scheduled(DAILY, DATA))
    sim.until(70)
    pruneData(sim)
    sim.up('h1', { report: scheduled('2 8 * * *', DATA) })
    sim.until(130)
    assert.match(renderJobs([sim.job()], screen, 0, PREFIX), /serfnode -c shop volume forget data/)
  })

  test('is in the failure of a job that up could not run', () => {
    const sim = deployed({ migrate: job('job', DATA) })
    pruneData(sim)
    sim.up('h1', { migrate: job('job', DATA) })
    sim.run(5_000)
    const migrate = serviceOn(sim, 'h2', 'migrate')
    const versions = new Map([['migrate', migrate.version]])
    const failure = findServiceFailure([migrate], versions, [], { command: PREFIX })
    assert.match(`${failure?.message}`, /serfnode -c shop volume forget data$/)
  })

  test('is in the note of a URL whose order has failed', () => {
    const steps = [{ text: 'run', command: 'serfnode host set acme_ca=FILE' }]
    const failure = { reason: 'no trust', steps, count: 1, next_attempt: '2027-01-15T08:00:00Z' }
    const certificate = { source: 'acme', state: 'failed', failure } as const
    const url = { url: 'https://a.org', name: 'a.org', project: 'p', service: 's', hosts: [] }
    const text = renderUrls({ urls: [{ ...url, certificate }], proxies: [] }, screen, PREFIX)
    assert.match(text, /no trust; .*; run: serfnode -c shop host set acme_ca=FILE\n/)
  })

  test('follows the warning of a node that it is for', () => {
    const steps = [{ text: 'to finish it', command: 'serfnode keys replace-secret' }]
    const warnings = toWarnings([{ text: 'it was interrupted', steps }, 'the clock is off'])
    const node = { node: 'n', container: 'c', state: 'running', image: 'i', ports: [] }
    assert.match(
      renderNodes([{ ...node, ...warnings, children: [] }], screen, 0, PREFIX),
      /the clock is off; it was interrupted; to finish it: serfnode -c shop keys replace-secret\n/,
    )
  })

  test('for after a loss does not go through a host that may be lost by then', () => {
    const risks = ['no-failover', 'no-copy'].map((code) => {
      return { host: 'h1', code, services: ['shop/db'], sources: ['shop/db'] }
    })
    const say = (engine: object) => summarizeRisks(risks, toRiskPrefixes({ engine })).join('\n')
    assert.match(say({ host: 'ssh://h1' }), /: serfnode promote .*serfnode -H ssh:\/\/h1 volume/s)
    assert.match(say({ context: 'shop', cluster: {} }), /serfnode -c shop promote shop\/db/)
  })

  test('of a replica is a step of its problem', () => {
    const sim = deployed({ db: spec(DATA) })
    pruneData(sim)
    const [problem] = diagnoseView(sim.host('h2').view!)
    assert.match(`${problem?.advice}`, /explain shop\/db; .*serfnode volume forget data$/)
  })
})
