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
const view = { looked: true, children, up: ['a', 'b'], ports }
const on = new AbortController().signal

describe('the service of a node', () => {
  test('is shown while every child is up, and when it has none', () => {
    const report = (change: Partial<typeof view> = {}) => toServiceState({ ...view, ...change }, on)
    assert.deepEqual(report(), { up: true, ports, out: [] })
    assert.deepEqual(report({ up: ['a'] }), { up: false, ports, out: [] })
    assert.deepEqual(report({ children: [], up: [] }), { up: true, ports, out: [] })
  })

  test('stays as it was reported until the engine was asked, and once the node stops', () => {
    assert.equal(toServiceState({ ...view, looked: false }, on), undefined)
    assert.equal(toServiceState(view, AbortSignal.abort()), undefined)
  })
})
