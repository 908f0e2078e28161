import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeServiceState } from '../../../src/operations/progress/service-state.ts'

const updating = (versions: (string | undefined)[]) =>
  ({
    state: 'updating',
    version: 'new',
    wanted: 3,
    ready: 3,
    replicas: versions.map((version, index) => ({
      version,
      state: index === 1 ? 'starting' : 'running',
    })),
  }) as never

test('an update counts the replicas that run the new version', () => {
  assert.equal(
    describeServiceState(updating(['new', 'new', 'old'])),
    'updating, 1 of 3 replicas on the new version',
  )
})

test('the wait for the router is part of starting, unlike that for a dependency', () => {
  const starting = (...waiting_for: string[]) =>
    describeServiceState({ state: 'starting', wanted: 1, replicas: [{ waiting_for }] } as never)
  assert.deepEqual(
    [starting('the router', 'its run to be recorded'), starting('db', 'the router')],
    ['starting', 'waits for db'],
  )
})

test('a replica that is unhealthy shows the output of its check', () => {
  const starting = (status: string) =>
    describeServiceState({
      state: 'starting',
      wanted: 1,
      replicas: [{ health: { status, output: 'error: 404' } }],
    } as never)
  assert.deepEqual(
    [starting('starting'), starting('unhealthy')],
    ['starting', 'fails its health check: error: 404'],
  )
})
