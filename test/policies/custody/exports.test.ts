import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import {
  type CustodySimulation,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'

const ID = '20270115-020011-ab12'
const ON_H2 = { constraints: [{ key: 'node.hostname', is: true, value: 'h2' }] }

/** Resolves to the id, or to the reason of its failure. */
const snapshot = (
  sim: CustodySimulation,
  host: string,
  volumes: string[],
  peers: string[],
  { signal } = new AbortController(),
) =>
  sim
    .ask(host, ({ snapshotSet }, view) => snapshotSet(view, { id: ID, volumes, peers }, signal))
    .catch(String)

const simulateShop = (db: ServiceSpec = withData()) =>
  simulateCustody({ db, cache: withData(['cache']), web: withData(['uploads'], {}, ON_H2) })

describe('an export from several hosts', () => {
  for (const consistency of ['pause', 'stop'] as const)
    test(`holds all writers at one instant, and none while a host is late, with ${consistency}`, async () => {
      const sim = await simulateShop(withStandby({ consistency, every: 3_600_000 }))
      sim.disk('h2').holdDelayMs = 2_000
      const first = snapshot(sim, 'h1', ['data', 'cache'], ['h2'])
      await sim.run(40_000)
      const [askedAt, second] = [sim.time.now, snapshot(sim, 'h2', ['uploads'], ['h1'])]
      await sim.run(10_000)
      assert.deepEqual([await first, await second], [ID, ID])
      const holds = ['h1', 'h2'].flatMap((id) => sim.disk(id).holds)
      const [starts, ends] = [holds.map(({ from }) => from), holds.map(({ until }) => until)]
      assert.equal(holds.length, consistency === 'stop' ? 3 : 2)
      assert.ok(
        Math.min(...starts) >= askedAt && Math.max(...starts) < Math.min(...ends),
        JSON.stringify(holds),
      )
    })

  test('fails, and starts its service again, if a host dies before it holds its writers', async () => {
    const sim = await simulateShop(withStandby({ consistency: 'stop', every: 3_600_000 }))
    const result = snapshot(sim, 'h1', ['data'], ['h2'])
    void snapshot(sim, 'h2', ['uploads'], ['h1'])
    await sim.until(() => sim.record('h1').stopped.length > 0)
    sim.host('h2').kill()
    await sim.run(20_000)
    assert.match(await result, /h2 does not answer/)
    assert.deepEqual(sim.where('db'), ['h1'])
  })

  test('refuses a second one until its command has gone, and the lease then deletes the copy', async () => {
    const [sim, command] = [await simulateShop(), new AbortController()]
    void snapshot(sim, 'h1', ['data'], ['h2'], command)
    assert.match(await snapshot(sim, 'h1', ['data'], []), /another export is copying data/)
    await sim.run(1_000)
    command.abort()
    await sim.run(1_000)
    const next = new AbortController()
    void sim.ask('h1', ({ lease }) => lease(ID, next.signal))
    void snapshot(sim, 'h1', ['data'], [])
    await sim.run(3_000)
    assert.deepEqual(sim.having('export'), ['h1'])
    next.abort()
    await sim.until(() => sim.having('export').length === 0)
  })

  test('is refused by a host that has only a namesake of the volume', async () => {
    const sim = await simulateShop()
    sim.disk('h3').put('data', { rows: 0n })
    await sim.run(1_000)
    assert.match(await snapshot(sim, 'h3', ['data'], []), /being moved or replaced/)
  })
})

test('the sets have shared and anonymous volumes, and name the data that they leave out', async () => {
  const sim = await simulateCustody({
    db: withData(['data'], { image: IMAGE_WITH_VOLUME }),
    dump: withData(['data', 'dumps']),
    web: withData(
      ['uploads'],
      { host: { Binds: ['/srv/a:/a', '/srv/b:/b:ro,z'] } },
      { ...ON_H2, has_folder: true },
    ),
    agent: withData([], {}, { is_global: true }),
    idle: withData(['unborn'], { replicas: 0 }),
  })
  const { sets, omitted } = sim.ask('h3', ({ listSets }, view) => listSets(view))
  assert.deepEqual(
    sets.map(
      ({ host, services, volumes }) =>
        `${host} ${services} ${volumes.map(({ name, anonymous }) => anonymous?.target ?? name).sort()}`,
    ),
    ['h1 shop/db,shop/dump /data,data,dumps', 'h2 shop/web uploads'],
  )
  assert.deepEqual(omitted.map(({ service, what }) => `${service}: ${what}`).sort(), [
    'shop/agent: its volumes on each host, because it has mode: global',
    'shop/idle: the volume unborn, which does not exist yet',
    'shop/web: the mounted path /srv/a',
  ])
})
