import assert from 'node:assert/strict'
import { test } from 'node:test'
import { childContainer } from '../../../src/runtime/children/child-container.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  newMemory,
  type ReconcilerMemory,
  takeStock,
} from '../../../src/runtime/reconciler/memory.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import {
  newHistory,
  recordFailure,
  STABLE_MS,
} from '../../../src/runtime/reconciler/task-history.ts'
import { childSettings } from '../child-settings.ts'
import { inspected, NODE_ID, parentNode } from '../fixtures.ts'

/** The tries to replace a container that runs, in `ms`, if the engine refuses each. */
const triesIn = (ms: number, spec: (right: string) => string): number => {
  const settings = childSettings('db')
  const own = parentNode()
  const { Config } = inspected()
  const Labels = {
    [LABEL.child]: 'db',
    [LABEL.owner]: NODE_ID,
    [LABEL.spec]: spec(childContainer(settings, own).spec),
  }
  const child = inspected({ Id: 'db', Name: '/db_app_web', Config: { ...Config, Labels } })
  const observation = {
    own: own.inspect,
    children: [child],
    donors: new Map(),
    images: new Map(),
    running: [],
  }
  const memory: ReconcilerMemory = {
    ...newMemory(),
    histories: new Map([['db', { ...newHistory(), started: true }]]),
  }
  const started = Date.parse(child.State.StartedAt)
  let tries = 0
  for (let now = started; now < started + ms; now += 100) {
    const context = { children: [settings], own, memory, now, hasRole: () => true }
    const { steps } = plan(takeStock(observation, context))
    if (steps.length === 0) continue
    tries++
    const history = memory.histories.get('db') ?? newHistory()
    memory.histories.set('db', recordFailure(history, 'refused', { now, random: () => 0.5 }))
  }
  return tries
}

test('a child that runs on, because the engine refuses the new one, is replaced ever more seldom', () => {
  assert.equal(
    triesIn(STABLE_MS, (right) => right),
    0,
  )
  const first = triesIn(60_000, () => 'old')
  assert.ok(first > 5)
  assert.ok(triesIn(600_000, () => 'old') < first + 12)
})
