// What counts as a ready member, in the reports that the simulated hosts do not make.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isDueForUpdate, mayStop } from '../../../src/scheduler/members/planned-stops.ts'
import { hasEnoughMembers, isServing } from '../../../src/scheduler/members/ready-members.ts'
import type { Slot } from '../../../src/scheduler/slots.ts'
import { stateOf } from '../addresses/fixtures.ts'
import { db, NEXT, PRIMARY, setPrimary, withMembers } from './fixtures.ts'

describe('a member', () => {
  const view = withMembers().host('h1').view!
  const reporting = (changes: object, status: object = {}): Slot => {
    const slot = view.slots[0]!
    const { claim } = slot.owner!
    const report = { ...claim.report!, ...changes, status: { ...claim.report!.status, ...status } }
    return { ...slot, owner: { ...slot.owner!, claim: { ...claim, report } } }
  }

  test('that a new node has yet to see ready, or an unhealthy primary, does not stop unasked', () => {
    const unready = { isReady: false, serves: 'runs' }
    const slots = [
      reporting(unready),
      reporting({ ...unready, wasReady: true }),
      reporting({ ...unready, isPrimary: true }),
      reporting(unready, { health: { status: 'healthy' } }),
    ]
    assert.deepEqual(
      slots.map((slot) => mayStop(slot, view)),
      [true, false, false, false],
    )
  })

  test('that is being stopped or restarted does not count for the others', () => {
    const slots = [{}, { state: 'stopping' }, { restarting: true }].map((status) =>
      reporting({}, status),
    )
    assert.deepEqual(
      slots.map((slot) => isServing(slot, view)),
      [true, false, false],
    )
  })

  test('does not ask to stop for an update that waits for a dependency', () => {
    const sim = withMembers()
    const needs = [{ service: 'etcd', condition: 'service_healthy' as const }]
    const etcd = db({ image: 'bad', members: { volumes: ['etcd'] } })
    sim.up('h1', { db: db({ ...NEXT, needs }), etcd })
    sim.run(5_000)
    const held = sim.host('h1').view!
    const members = held.slots.filter(({ serviceKey }) => serviceKey === 'shop/db')
    assert.deepEqual(
      members.map((slot) => isDueForUpdate(slot, held)),
      [false, false, false],
    )
  })
})

test('the dependents of members wait for a primary, and for an update that is under way', () => {
  const sim = withMembers(3, db(PRIMARY))
  const isMet = () => hasEnoughMembers(sim.host('h1').view!.slots, sim.host('h1').view!)
  assert.equal(isMet(), false)
  setPrimary(sim, 1)
  assert.equal(isMet(), true)
  sim.up('h1', { db: db({ ...PRIMARY, ...NEXT }) })
  assert.equal(isMet(), false)
})

test('at the first start, dependents also wait for a member that joins, unless it fails or is away', () => {
  const view = withMembers().host('h1').view!
  const isMet = (converged: boolean, changes: object, liveness = view.liveness) => {
    const [first, ...others] = view.slots.map((slot) => ({
      ...slot,
      service: { ...slot.service, converged },
    }))
    const { claim } = first!.owner!
    const report = { ...claim.report!, isReady: false, serves: 'runs' as const, ...changes }
    const joining = { ...first!, owner: { ...first!.owner!, claim: { ...claim, report } } }
    return hasEnoughMembers([joining, ...others], { ...view, liveness })
  }
  const { service, owner } = view.slots[0]!
  const trouble = { version: service.spec.version, reason: 'exited with code 1', lines: [] }
  const away = new Map(view.liveness).set(owner!.host, 'down')
  assert.deepEqual(
    [isMet(false, {}), isMet(true, {}), isMet(false, { trouble }), isMet(false, {}, away)],
    [false, true, true, true],
  )
})

test('an allowed outage does not apply to the rollback of a later update', () => {
  const sim = withMembers(3, db({ members: { volumes: ['data'], allows_outage: true } }))
  sim.up('h1', { db: db(NEXT) })
  assert.deepEqual(stateOf(sim).services.get('shop/db')?.rollbackTarget?.members, {
    volumes: ['data'],
  })
})
