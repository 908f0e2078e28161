import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type ChildrenView,
  createViewPublisher,
} from '../../../src/runtime/children/children-view.ts'
import { newHistory } from '../../../src/runtime/reconciler/task-history.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { childSettings } from '../child-settings.ts'
import { parentNode } from '../fixtures.ts'

const views = (names: string[]) => {
  const log = recordingLogger()
  const shown: ChildrenView[] = []
  const made = createViewPublisher({
    own: parentNode(),
    children: names.map((name) => childSettings(name)),
    advertiseAt: 'container',
    log,
    onChange: (view) => shown.push(view),
    now: () => 0,
  })
  return { ...made, log, shown }
}

test('an engine in trouble is shown with each new cause, and logged once until it is well', () => {
  const { trouble, shown, log } = views([])
  for (const text of ['a', 'a', 'b', undefined, undefined]) trouble(text)
  assert.deepEqual(
    shown.map((view) => view.trouble),
    [undefined, 'a', 'b', undefined],
  )
  assert.deepEqual(
    log.lines.map(({ level }) => level),
    ['warn', 'info'],
  )
})

test('the first view is there before the engine was asked: children wait, and none is up', () => {
  const { shown } = views(['app'])
  assert.equal(shown[0]?.looked, false)
  assert.deepEqual(shown[0]?.up, [])
  assert.deepEqual(shown[0]?.children[0]?.waiting_for, ['the Docker engine'])
})

test('children that were stopped with their node are shown so, but for those that had ended', () => {
  const { show, shown, stopping, stopped } = views(['app', 'job', 'new'])
  const states = { app: 'running', job: 'backoff', new: 'starting' } as const
  const children = ['app', 'job', 'new'].map((name) => ({
    settings: childSettings(name),
    containers: [],
    history: newHistory(),
  }))
  const decisions = new Map(Object.entries(states).map(([name, state]) => [name, { state }]))
  const hands = new Map()
  const world = {
    now: 0,
    nodeStartedAt: 0,
    children,
    unwanted: [],
    hands,
    ends: new Map(),
    hasRole: () => false,
  }
  const observation = {
    own: parentNode().inspect,
    children: [],
    donors: new Map(),
    images: new Map(),
    running: [],
  }
  show(world, decisions, observation, () => [])
  stopping()
  stopped()
  const seen = shown.map(({ processes }) => processes.map(({ state }) => state).join(' '))
  assert.deepEqual(seen.slice(-3), [
    'running backoff starting',
    'stopping backoff starting',
    'stopped backoff stopped',
  ])
})
