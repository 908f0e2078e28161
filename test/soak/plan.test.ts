// @test tier=fast needs=none
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { KINDS, selectKinds } from '../support/soak/kinds/all.ts'
import { describeStep, planSoak, planSteps, type Step } from '../support/soak/plan.ts'

const kindOf = ({ fault, action }: Step) => (fault ?? action)?.name

describe('the plan of a soak test', () => {
  test('is the same for a seed, however long the run is and wherever it starts', () => {
    const long = planSoak({ seed: 7, minutes: 60, kinds: KINDS })
    assert.deepEqual(planSoak({ seed: 7, minutes: 1, kinds: KINDS }), long.slice(0, 10))
    assert.deepEqual(planSoak({ seed: 7, minutes: 1, kinds: KINDS, from: 41 }), long.slice(40, 50))
    assert.notDeepEqual(planSoak({ seed: 8, minutes: 60, kinds: KINDS }), long)
  })

  test('has each kind once before any comes again', () => {
    const names = KINDS.map(({ name }) => name).sort()
    const steps = planSteps(3, KINDS, names.length * 3)
    while (steps.length > 0)
      assert.deepEqual(steps.splice(0, names.length).map(kindOf).sort(), names)
  })

  test('aims a fault at each of its targets in turn', () => {
    const targets = planSteps(3, selectKinds(['power-cut']), 3).map(({ target }) => target)
    assert.deepEqual(targets.sort(), ['bystander', 'database', 'singleton'])
  })

  test('lets every action overlap with faults, only in ways that the fault allows', () => {
    const both = planSteps(5, KINDS, 500).filter(({ fault, action }) => fault && action)
    assert.deepEqual(
      new Set(both.map(({ action }) => action)),
      new Set(KINDS.filter(({ type }) => type === 'action')),
    )
    assert.deepEqual(
      both.filter((step) => step.fault?.allows?.(step) === false),
      [],
    )
  })

  test('describes a step in the order in which it happens', () => {
    const [fault, action] = selectKinds(['partition', 'update'])
    const step = { number: 4, target: 'singleton', fault, action, gapMs: 1500, seed: 0 } as Step
    assert.equal(
      describeStep({ ...step, actionIsFirst: true, isOnTarget: true }),
      'step 4, at the singleton host: update from there, after 1.5 s partition',
    )
    assert.equal(
      describeStep({ ...step, actionIsFirst: false, isOnTarget: false, briefMs: 3000 }),
      'step 4, at the singleton host: partition for 3.0 s, after 1.5 s update from another host',
    )
  })

  test('names the kinds when one is unknown', () => {
    assert.throws(() => selectKinds(['flood']), /no kind flood, only power-cut, /)
  })
})
