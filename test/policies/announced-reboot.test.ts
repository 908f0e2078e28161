import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isPlanned } from '../../src/policies/alerts/planned-problems.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { REBOOT_LABELS } from '../../src/spec/settings/reboot-labels.ts'
import type { ClusterProblem, ProblemKind } from '../../src/views/diagnosis/problem.ts'
import { simulateCustody, withData, withStandby } from './custody/simulated-custody.ts'
import { simulateAlerts } from './simulated-alerts.ts'

const announcement = (unixMs: number) => ({
  [REBOOT_LABELS.boot]: 'boot/1',
  [REBOOT_LABELS.until]: new Date(unixMs).toISOString(),
})

/** The host of a database is drained for its reboot. */
const announce = (quietMs: number, extraProblems: ClusterProblem[] = []) => {
  const sim = simulateAlerts({ db: withData() }, { extraProblems })
  const [id = ''] = sim.where('db')
  const update = (body: object) =>
    sim.on(id, (table, view) => updateHostSpec(table, view, id, body))
  update({ drained: true, labels: announcement(sim.host(id).table.now() + quietMs) })
  sim.run(1_000)
  return { sim, id, update }
}

const problem = (kind: ProblemKind, about: object): ClusterProblem => ({
  ...{ id: kind, kind, severity: 'warning', summary: kind, title: kind, symptoms: [] },
  ...about,
})

describe('a host that has announced its reboot', () => {
  test('causes no alert until its time is up, and then one although it is drained', () => {
    const { sim, id } = announce(300_000)
    sim.host(id).kill()
    sim.run(295_000)
    assert.deepEqual(sim.received(), [])
    sim.run(15_000)
    assert.deepEqual(sim.received(), [`critical: ${id} is lost, so shop/db is down`])
  })

  test('is reported if it is up, and no command puts it back into service', () => {
    const { sim, id } = announce(60_000)
    sim.run(95_000)
    assert.deepEqual(sim.received(), [`warning: the reboot of ${id} is not finished`])
  })

  test('silences nothing with a time that is a day ahead', () => {
    const { sim, id } = announce(86_400_000)
    sim.host(id).kill()
    sim.run(20_000)
    assert.match(sim.received().join(), /is lost/)
  })

  test('leaves a problem its whole delay once the reboot is over', () => {
    const problems: ClusterProblem[] = []
    const { sim, update } = announce(300_000, problems)
    problems.push(problem('service-down', { project: 'shop' }))
    update({ labels: { disk: 'ssd' } })
    sim.run(100_000)
    update({ drained: false, labels: { [REBOOT_LABELS.boot]: '', [REBOOT_LABELS.until]: '' } })
    sim.run(25_000)
    assert.deepEqual(sim.received(), [])
    sim.run(10_000)
    assert.deepEqual(sim.received(), ['warning: service-down'])
  })

  test('covers only itself, and the projects with a replica or a copy there', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    const listPlanned = async (id: string): Promise<string[]> => {
      const label = (labels: object) =>
        sim.on(id, (table, view) => updateHostSpec(table, view, id, { labels }))
      const now = sim.host(id).table.now()
      label(announcement(now + 60_000))
      await sim.run(500)
      const planned = [
        problem('host-lost', { host: 'h1' }),
        problem('disk-low', { host: 'h1' }),
        problem('takeover-blocked', { project: 'shop' }),
        problem('job-missed', { project: 'shop' }),
        problem('service-down', { project: 'blog' }),
      ].filter((each) => isPlanned(each, sim.host(id).view!, now))
      label({ [REBOOT_LABELS.until]: '' })
      await sim.run(2_000)
      return planned.map(({ kind }) => kind)
    }
    assert.deepEqual(await listPlanned('h1'), ['host-lost', 'takeover-blocked'])
    assert.deepEqual(await listPlanned('h2'), ['takeover-blocked'])
    assert.deepEqual(await listPlanned('h3'), [])
  })
})
