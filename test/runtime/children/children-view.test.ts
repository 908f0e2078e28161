import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type ChildrenView,
  createViewPublisher,
} from '../../../src/runtime/children/children-view.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { childSettings } from '../child-settings.ts'
import { parentNode } from '../fixtures.ts'
import { child, observedChildren } from '../reconcile-input.ts'

const createPublisher = (names: string[]) => {
  const log = recordingLogger()
  const views: ChildrenView[] = []
  const publisher = createViewPublisher({
    node: parentNode(),
    children: names.map((name) => childSettings(name)),
    advertiseAt: 'container',
    log,
    onChange: (view) => views.push(view),
    now: () => 0,
  })
  return { ...publisher, log, views }
}

test('each new engine error is published, but only the first and the recovery are logged', () => {
  const { setEngineError, views, log } = createPublisher([])
  for (const error of ['a', 'a', 'b', undefined, undefined]) setEngineError(error)
  assert.deepEqual(
    views.map((view) => view.engineError),
    [undefined, 'a', 'b', undefined],
  )
  assert.deepEqual(
    log.lines.map(({ level }) => level),
    ['warn', 'info'],
  )
})

test('before the first observation all children are waiting and none is up', () => {
  const { views } = createPublisher(['app'])
  assert.equal(views[0]?.isObserved, false)
  assert.deepEqual(views[0]?.up, [])
  assert.deepEqual(views[0]?.children[0]?.waiting_for, ['the Docker engine'])
})

test('children are shown as stopped with their node, except those in backoff', () => {
  const { update, views, markStopping, markStopped } = createPublisher(['app', 'job', 'new'])
  const states = { app: 'running', job: 'backoff', new: 'starting' } as const
  const results = Object.entries(states).map(([name, state]) => ({
    ...child(name),
    decision: { state },
    warnings: [],
  }))
  update(results, observedChildren())
  markStopping()
  markStopped()
  const history = views.map(({ processes }) => processes.map(({ state }) => state).join(' '))
  assert.deepEqual(history.slice(-3), [
    'running backoff starting',
    'stopping backoff starting',
    'stopped backoff stopped',
  ])
})
