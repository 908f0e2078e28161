import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { observeCluster } from '../../src/history/observe-cluster.ts'
import { createTimeline } from '../../src/history/timeline.ts'
import { createUsageHistory } from '../../src/history/usage.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation } from '../scheduler/simulation.ts'

describe('usage', () => {
  const reading = (id: string, cpuMs: number, count: number, name = 'web') => ({
    id,
    name,
    cpuMs,
    memory: 10,
    connections: new Map([['a', count]]),
  })

  test('adds up the containers of a replica, across counters that begin anew', () => {
    const usage = createUsageHistory()
    usage.add([reading('old', 90_000, 500)], 0)
    usage.add([reading('old', 91_000, 505), reading('new', 2_000, 3)], 10_000)
    usage.add([reading('new', 1_000, 2)], 20_000)
    assert.deepEqual(usage.snapshot(), { web: [{ at: 0, cpu: 20, memory: 20, connections: 10 }] })
  })

  test('keeps an hour of 200 names at most', () => {
    const usage = createUsageHistory()
    for (let minute = 0; minute < 100; minute++) {
      const passing = [1, 2, 3, 4, 5].map((at) => reading(`${at}`, 0, 0, `${minute}/${at}`))
      usage.add([reading('web', 0, 0), ...passing], minute * 60_000)
    }
    assert.deepEqual(
      [usage.snapshot()['web']?.length, Object.keys(usage.snapshot()).length],
      [60, 200],
    )
  })
})

describe('the moments of a host', () => {
  test('have each change of a takeover once, and nothing of what was well before', () => {
    const [sim, moments] = [createSimulation(2), createTimeline()]
    sim.up('h1', { web: spec({ replicas: 2 }) })
    sim.run(5_000)
    sim.host('h2').kill()
    sim.run(60_000, () => moments.record(observeCluster(sim.host('h1').view!), sim.time.now))
    assert.deepEqual(
      moments.list().map(({ text }) => text.replace(/\.\d|;.*/g, '')),
      ['h2 is unreachable', 'shop/web goes to h1: h2 was unreachable', 'shop/web is ready on h1'],
    )
  })

  test('are the last 500', () => {
    const moments = createTimeline()
    for (let at = 0; at < 600; at++)
      moments.record(new Map([['a', { level: 'ok', text: `${at}`, about: [] }]]), at)
    assert.deepEqual([moments.list().length, moments.list()[0]?.text], [500, '100'])
  })
})
