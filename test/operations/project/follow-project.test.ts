import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  describeServiceState,
  followProject,
} from '../../../src/operations/project/follow-project.ts'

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
    [starting('the router'), starting('db', 'the router')],
    ['starting', 'waits for db'],
  )
})

test('with an older node, an update counts the ready replicas', () => {
  assert.equal(
    describeServiceState(updating([undefined, undefined, undefined])),
    'updating, 3 of 3 replicas ready',
  )
})

test('without a terminal, an image transfer does not print a line per megabyte', async (t) => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const web = { name: 'web', ready: 0, wanted: 1 }
  async function* states() {
    for (; now < 16_000; now += 200) {
      const replicas = [{ waiting_for: [`image web (${now / 200} of 80 MB from h1)`] }]
      yield { services: [{ ...web, state: 'starting', replicas }], over: false } as never
    }
    yield { services: [{ ...web, state: 'ready', replicas: [] }], over: true } as never
  }
  const lines: string[] = []
  const progress = { rewrites: false, update: (line: string) => lines.push(line), done: () => {} }
  await followProject(states(), progress, { signal: new AbortController().signal })
  assert.deepEqual(lines, [
    'web: waits for image web (0 of 80 MB from h1)',
    'web: waits for image web (50 of 80 MB from h1)',
    'web: ready',
  ])
})
