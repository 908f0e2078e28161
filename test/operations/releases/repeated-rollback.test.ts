import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findBegunRollbacks } from '../../../src/operations/releases/plan-rollback.ts'
import { scaleServices } from '../../../src/scheduler/desired-state.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { createStockedHost, serviceView } from '../../cli/stocked-host.ts'
import { serviceOn } from '../../scheduler/job-fixtures.ts'
import { version } from '../../scheduler/releases/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

/** `rollback api web` has sent its first request. */
const beginRollback = () => {
  const sim = createSimulation(1)
  const deploy = (name: string): void => {
    sim.up('h1', { api: version(name), web: version(name) })
    sim.run(5_000)
  }
  const rollBack = (key: string, queue: string[] = []): void => {
    sim.on('h1', (table, view) => rollbackService(table, view, key, { queue }))
    sim.run(100)
  }
  const spared = (...names: string[]): string[] =>
    findBegunRollbacks(names.map((name) => serviceOn(sim, 'h1', name))).map(({ name }) => name)
  for (const name of ['a', 'b']) deploy(name)
  rollBack('shop/api', ['shop/web'])
  return { sim, deploy, rollBack, spared }
}

describe('a repeated rollback', () => {
  test('spares what the first has dealt with, until all of that has finished', () => {
    const { sim, rollBack, spared } = beginRollback()
    assert.deepEqual([spared('api', 'web'), spared('api')], [['api'], ['api']])
    sim.run(5_000)
    assert.deepEqual([spared('api', 'web'), spared('api')], [['api'], []])
    rollBack('shop/web')
    assert.deepEqual(spared('api', 'web'), ['api', 'web'])
    sim.run(5_000)
    assert.deepEqual(spared('api', 'web'), [])
  })

  test('does not take a replica that starts later for an unfinished rollback', () => {
    const { sim, spared } = beginRollback()
    sim.run(5_000)
    sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { api: 2 }))
    sim.run(100)
    assert.deepEqual([serviceOn(sim, 'h1', 'api').state, spared('api')], ['starting', []])
  })

  test('spares a service whose update the first has cancelled, until it is back', () => {
    const { sim, rollBack, spared } = beginRollback()
    sim.up('h1', { web: version('c') })
    sim.run(100)
    rollBack('shop/web')
    assert.deepEqual(spared('web'), ['web'])
    sim.run(5_000)
    sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { web: 2 }))
    sim.run(100)
    assert.deepEqual(spared('web'), [])
  })

  test('waits without an up, which would accept a volume that is still being restored', async (t) => {
    const host = createStockedHost(t)
    await host.startNode()
    const services = [{ ...serviceView('shop/web'), version: 'a', ports: [], rollback: 'running' }]
    host.answers['/v1/projects'] = { services }
    for (const action of ['up', 'scale'])
      host.answers[`/v1/projects/shop/${action}`] = { services, over: true }
    assert.match(await host.succeed('rollback web'), /continuing the earlier rollback of web/)
    assert.deepEqual(host.posts, ['/v1/projects/shop/scale {"replicas":{}}'])
  })

  test('begins anew after an up', () => {
    const { sim, deploy, spared } = beginRollback()
    deploy('b')
    assert.deepEqual([spared('api', 'web'), serviceOn(sim, 'h1', 'web').rollback], [[], undefined])
  })
})
