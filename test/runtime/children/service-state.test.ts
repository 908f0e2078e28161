import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toServiceState } from '../../../src/runtime/children/service-state.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'

const children = ['a', 'b'].map(
  (name): TaskStatus => ({
    name,
    container: `${name}_app_web`,
    image: 'x',
    state: 'running',
    since: '',
    restarts: 0,
    warnings: [],
  }),
)
const ports = { '80/tcp': ['80'] }
const view = { isObserved: true, children, up: ['a', 'b'], ports }
const notStopping = new AbortController().signal

describe('the service of a node', () => {
  test('is up while every child is up, and if there are no children', () => {
    const report = (change: Partial<typeof view> = {}) =>
      toServiceState({ ...view, ...change }, notStopping)
    assert.deepEqual(report(), { up: true, ports, out: [] })
    assert.deepEqual(report({ up: ['a'] }), { up: false, ports, out: [] })
    assert.deepEqual(report({ children: [], up: [] }), { up: true, ports, out: [] })
  })

  test('keeps its last report before the first observation and once the node is stopping', () => {
    assert.equal(toServiceState({ ...view, isObserved: false }, notStopping), undefined)
    assert.equal(toServiceState(view, AbortSignal.abort()), undefined)
  })
})
