import assert from 'node:assert/strict'
import { test } from 'node:test'
import { childContainer } from '../../../src/runtime/children/child-container.ts'
import { toChildTasks } from '../../../src/runtime/children/child-tasks.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  newMemory,
  type ReconcilerMemory,
  trackTasks,
} from '../../../src/runtime/reconciler/memory.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import {
  newHistory,
  recordFailure,
  STABLE_MS,
} from '../../../src/runtime/reconciler/task-history.ts'
import { childSettings } from '../child-settings.ts'
import { inspected, NODE_ID, parentNode } from '../fixtures.ts'
import { observedChildren } from '../reconcile-input.ts'

/** Counts the attempts within `ms` to replace a running container, if the engine refuses each. */
const countAttempts = (ms: number, spec: (current: string) => string): number => {
  const settings = childSettings('db')
  const node = parentNode()
  const { Config } = inspected()
  const Labels = {
    [LABEL.child]: 'db',
    [LABEL.owner]: NODE_ID,
    [LABEL.spec]: spec(childContainer(settings, node).specHash),
  }
  const child = inspected({ Id: 'db', Name: '/db_app_web', Config: { ...Config, Labels } })
  const desired = toChildTasks([settings], observedChildren([child]), {
    node,
    listAwaited: () => [],
  })
  const memory: ReconcilerMemory = {
    ...newMemory(),
    histories: new Map([['db', { ...newHistory(), hasStarted: true }]]),
  }
  const started = Date.parse(child.State.StartedAt)
  let attempts = 0
  for (let now = started; now < started + ms; now += 100) {
    const { steps } = plan(trackTasks(desired, memory, { now }))
    if (steps.length === 0) continue
    attempts++
    const history = memory.histories.get('db') ?? newHistory()
    memory.histories.set(
      'db',
      recordFailure(history, { code: 'other', reason: 'refused' }, { now, random: () => 0.5 }),
    )
  }
  return attempts
}

test('replacing a running child backs off while the engine refuses the new container', () => {
  assert.equal(
    countAttempts(STABLE_MS, (current) => current),
    0,
  )
  const first = countAttempts(60_000, () => 'old')
  assert.ok(first > 5)
  assert.ok(countAttempts(600_000, () => 'old') < first + 12)
})
