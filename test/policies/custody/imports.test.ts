import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { SetImport } from '../../../src/policies/custody/archives/plan-import.ts'
import { copyName, toTransferId } from '../../../src/spec/service/volume-copies.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { type CustodySimulation, simulateCustody, withData } from './simulated-custody.ts'

/** A row that no service has written. */
const ARCHIVED = 1n << 9_000n

/** As the command does it, with a lease that ends afterwards. */
const importSet = async (
  sim: CustodySimulation,
  host: string,
  names: string[],
  changes: Partial<SetImport> = {},
) => {
  const id = toTransferId(sim.host(host).table.now(), 'abcd')
  const request = { id, volumes: names.map((name) => ({ name })), mayWait: true, ...changes }
  sim.ledger.mayLag = true
  for (const name of names)
    sim.disk(host).put(copyName(name, 'incoming', request.id), { rows: ARCHIVED })
  const result = sim.ask(host, (custodian, view) =>
    custodian
      .importSet(view, request)
      .finally(() => custodian.lease(request.id, AbortSignal.abort())),
  )
  await Promise.allSettled([result, sim.run(3_000)])
  return result
}

const withDeadHost = async (db = withData(['data', 'logs'])) => {
  const sim = await simulateCustody({ db })
  sim.host('h1').kill()
  await sim.run(12_000)
  return sim
}

const listHandovers = (sim: CustodySimulation) => sim.host('h2').view!.state.custody.handovers

const assertRestored = async (sim: CustodySimulation, names = ['data', 'logs']) => {
  await sim.servesOn('h2')
  for (const name of names) assert.ok(sim.rows('h2', name) > ARCHIVED, name)
  assert.equal(listHandovers(sim).length, 1)
}

describe('the handover of an import', () => {
  test('is on its own disk before a peer has it, so the replaced data never serves again', async () => {
    const sim = await simulateCustody({ db: withData() })
    void sim.importOn('h1', 1n)
    await sim.until(() => listHandovers(sim).length > 0)
    const heal = sim.inject('partition', 'h1')
    // The full disk keeps it from publishing the handover again.
    const free = sim.inject('full disk', 'h1')
    sim.inject('power cut', 'h1')()
    await sim.run(30_000)
    assert.deepEqual(sim.where('db'), [])
    await assert.rejects(importSet(sim, 'h1', ['data']), /already being replaced/)
    heal()
    free()
    assert.deepEqual([await sim.settle(), sim.rows('h1') & 3n], ['h1', 1n])
  })

  test('is refused on a full disk, and the service goes on', async () => {
    const sim = await simulateCustody({ db: withData() })
    sim.inject('full disk', 'h2')
    await assert.rejects(importSet(sim, 'h2', ['data']), /no space/)
    assert.deepEqual([sim.where('db'), sim.having('incoming')], [['h1'], []])
  })

  test('is refused once its lease has ended, since its data is being deleted', async () => {
    const [sim, id] = [await simulateCustody({ db: withData() }), '20270115-020011-ab12']
    await sim.ask('h2', ({ lease }) => lease(id, AbortSignal.abort()))
    await assert.rejects(
      importSet(sim, 'h2', ['data'], { id }),
      /connection to the command was lost/,
    )
    assert.deepEqual(listHandovers(sim), [])
  })
})

describe('an import while the host is dead', () => {
  test('restores a set in one handover, which holds when the host returns', async () => {
    const sim = await withDeadHost()
    await importSet(sim, 'h2', ['data', 'logs'])
    await assertRestored(sim)
    assert.deepEqual(sim.ask('h2', ({ listSets }, view) => listSets(view)).omitted, [])
    sim.ledger.maySplit = true
    const heal = sim.inject('partition', 'h1')
    sim.boot('h1')
    await sim.run(5_000)
    heal()
    assert.deepEqual([await sim.settle(), sim.having('superseded', 'logs')], ['h2', ['h1']])
  })

  test('of one volume waits for the other, also through a power cut', async () => {
    const sim = await withDeadHost()
    assert.deepEqual(await importSet(sim, 'h2', ['data']), { missing: ['logs'], earlier: [] })
    sim.inject('power cut', 'h2')()
    await sim.run(40_000)
    assert.deepEqual(listHandovers(sim), [])
    assert.deepEqual((await importSet(sim, 'h2', ['logs'])).missing, [])
    await assertRestored(sim)
  })

  test('keeps only the last archive of a volume, and does not count one that was deleted', async () => {
    const [sim, id] = [await withDeadHost(), '20270115-020011-ab12']
    await importSet(sim, 'h2', ['data'])
    await importSet(sim, 'h2', ['data'], { id })
    assert.deepEqual(sim.having('incoming'), ['h2'])
    sim.disk('h2').remove(copyName('data', 'incoming', id))
    assert.deepEqual((await importSet(sim, 'h2', ['logs'])).missing, ['data'])
    await importSet(sim, 'h2', ['data'])
    await assertRestored(sim)
  })

  test('of one volume changes nothing if the host returns', async () => {
    const sim = await withDeadHost()
    await importSet(sim, 'h2', ['data'])
    sim.ledger.mayLag = false
    sim.boot('h1')
    assert.equal(await sim.settle(), 'h1')
    await assert.rejects(importSet(sim, 'h2', ['logs']), /also use data on h1; import it there/)
  })

  test('is refused while the service runs there without a node', async () => {
    const sim = await simulateCustody({ db: withData() })
    sim.host('h1').isOn = false
    sim.host('h3').unattendedPeers = ['h1']
    await sim.run(12_000)
    await assert.rejects(importSet(sim, 'h2', ['data']), /still run on h1, whose node is stopped/)
  })

  test('does not wait for an older command, or for a volume of another driver', async () => {
    const VolumeOptions = { DriverConfig: { Name: 'nas' } }
    const host = {
      Mounts: [{ Type: 'volume' as const, Source: 'logs', Target: '/logs', VolumeOptions }],
    }
    const sim = await withDeadHost(withData(['data', 'logs'], { host }))
    await assert.rejects(importSet(sim, 'h2', ['data']), /logs has a driver/)
    await assert.rejects(
      importSet(sim, 'h2', ['logs'], { mayWait: false }),
      /update the serfnode command/,
    )
  })
})

describe('an import before the first up', () => {
  test('brings an anonymous volume to its replica, on a host that meets the constraints', async () => {
    const sim = await simulateCustody({})
    const names = ['data', 'a'.repeat(64)]
    const anonymous = { number: 1, target: '/data', by_image: true }
    const request = {
      volumes: [
        { name: 'data', service: 'shop/db' },
        { name: names[1]!, service: 'shop/db', anonymous },
      ],
      constraints: [{ key: 'node.hostname', is: true, value: 'h2' }],
    }
    await assert.rejects(
      importSet(sim, 'h1', names, request),
      /h1 does not meet node.hostname == h2/,
    )
    await importSet(sim, 'h2', names, request)
    await sim.run(10_000)
    sim.up('h1', { db: withData(['data'], { image: IMAGE_WITH_VOLUME }) })
    await assertRestored(sim, names)
  })
})

for (const host of ['h1', 'h3'])
  test(`an import on ${host} is refused while the volume is being moved`, async () => {
    const sim = await simulateCustody({ db: withData() })
    sim.move('h1', 'h2')
    await sim.run(500)
    const refused = assert.rejects(importSet(sim, host, ['data']), /it is being moved/)
    await sim.run(30_000)
    await refused
    await sim.servesOn('h2')
    assert.equal(listHandovers(sim).length, 1)
  })
