import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listVolumeSets } from '../../../src/policies/custody/archives/volume-sets.ts'
import { listStoredCopies } from '../../../src/scheduler/custody/stored-copies.ts'
import { db, hostOf, listServing } from '../../scheduler/members/fixtures.ts'
import { simulateCustody } from './simulated-custody.ts'

const start = async () => {
  const sim = await simulateCustody({ db: db() }, { hosts: 4 })
  const [mover, other] = [hostOf(sim as never, 2), hostOf(sim as never, 3)]
  const spare = sim.hosts.find(({ containers }) => containers.size === 0)!
  const untilMoved = () => sim.until(() => `${sim.where('db/2')}` === spare.id, 120_000)
  return { sim, mover, other, spare, untilMoved }
}

describe('the move of a member', () => {
  test('takes only its volume, to the host that has no member', async () => {
    const { sim, mover, other, spare, untilMoved } = await start()
    mover.data.add('data.3')
    assert.throws(() => sim.move(mover.id, other.id), /has another member/)
    mover.wakeAt = 0
    await sim.run(1_000)
    sim.move(mover.id)
    await untilMoved()
    assert.deepEqual([[...spare.data], sim.where('db/3')], [['data.2'], [other.id]])
  })

  test('leaves old data that never takes its place', async () => {
    const { sim, mover, other, spare, untilMoved } = await start()
    sim.move(mover.id)
    await untilMoved()
    await sim.run(5_000)
    spare.kill()
    await sim.run(15_000)
    assert.deepEqual(sim.having('superseded'), [mover.id])
    assert.deepEqual(listStoredCopies(other.view!.state), [])
    // The simulated members do not fill each other.
    sim.ledger.acknowledged.delete('data.2')
    sim.removeHost(spare.id, other.id)
    await sim.until(() => sim.where('db/2').includes(mover.id))
  })

  test('is refused while another is away, unless an outage is allowed', async () => {
    const { sim, mover, other, untilMoved } = await start()
    other.kill()
    await sim.run(15_000)
    assert.throws(() => sim.move(mover.id), /needs 2 ready members, and db\.3 is not ready/)
    sim.ask(mover.id, (custodian, view) => custodian.move(view, 'shop/db', undefined, true))
    await untilMoved()
  })

  test('does not stop it while another has gone since', async () => {
    const { sim, mover, other, untilMoved } = await start()
    sim.move(mover.id)
    other.kill()
    await sim.run(60_000)
    assert.deepEqual(
      [sim.lastMove(mover.id)?.phase, listServing(sim as never).length],
      ['stopping', 2],
    )
    sim.boot(other.id)
    await untilMoved()
  })
})

test("a project's archive leaves out the volumes of members, and says so", async () => {
  const { sets, omitted } = listVolumeSets((await start()).mover.view!)
  assert.deepEqual(sets, [])
  assert.match(`${omitted.map(({ what }) => what)}`, /^the volumes of its members; save a dump/)
})
