import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { observeCluster } from '../../src/history/observe-cluster.ts'
import { createTimeline } from '../../src/history/timeline.ts'
import { createUsageHistory } from '../../src/history/usage.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation } from '../scheduler/simulation.ts'

describe('the usage history', () => {
  const reading = (id: string, cpuMs: number, count: number, name = 'web') => ({
    id,
    name,
    cpuMs,
    memory: 10,
    connections: new Map([['a', count]]),
  })

  test('adds up the containers of a replica, across counter resets', () => {
    const usage = createUsageHistory()
    usage.add([reading('old', 90_000, 500)], 0)
    usage.add([reading('old', 91_000, 505), reading('new', 2_000, 3)], 10_000)
    usage.add([reading('new', 1_000, 2)], 20_000)
    assert.deepEqual(usage.snapshot(), { web: [{ at: 0, cpu: 20, memory: 20, connections: 10 }] })
  })

  test('adds the connections through the router to those through the proxy', () => {
    const usage = createUsageHistory()
    usage.add([reading('web', 0, 500)], 0)
    usage.add([{ ...reading('web', 0, 501), routedConnections: 4 }], 10_000)
    usage.add([{ ...reading('web', 0, 501), routedConnections: 4 }], 20_000)
    assert.equal(usage.snapshot()['web']?.[0]?.connections, 9)
  })

  test('keeps at most one hour and 200 names', () => {
    const usage = createUsageHistory()
    for (let minute = 0; minute < 100; minute++) {
      const shortLived = [1, 2, 3, 4, 5].map((index) =>
        reading(`${index}`, 0, 0, `${minute}/${index}`),
      )
      usage.add([reading('web', 0, 0), ...shortLived], minute * 60_000)
    }
    assert.deepEqual(
      [usage.snapshot()['web']?.length, Object.keys(usage.snapshot()).length],
      [60, 200],
    )
  })
})

describe('the timeline of a host', () => {
  test('records each step of a failover once, and nothing that was healthy before', () => {
    const [sim, timeline] = [createSimulation(2), createTimeline()]
    sim.up('h1', { web: spec({ replicas: 2 }) })
    sim.run(5_000)
    sim.host('h2').kill()
    sim.run(60_000, () => timeline.record(observeCluster(sim.host('h1').view!), sim.time.now))
    assert.deepEqual(
      timeline.list().map(({ text }) => text.replace(/\.\d|;.*/g, '')),
      ['h2 is unreachable', 'shop/web goes to h1: h2 was unreachable', 'shop/web is ready on h1'],
    )
  })

  test('keeps the last 500 entries', () => {
    const timeline = createTimeline()
    for (let index = 0; index < 600; index++)
      timeline.record(new Map([['a', { level: 'ok', text: `${index}`, about: [] }]]), index)
    assert.deepEqual([timeline.list().length, timeline.list()[0]?.text], [500, '100'])
  })
})
