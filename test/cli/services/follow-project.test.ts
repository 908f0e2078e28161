import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeTargets } from '../../../src/cli/commands/app/restart.ts'
import { describeServiceState, followProject } from '../../../src/cli/services/follow-project.ts'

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

test('with an older node, an update counts the ready replicas', () => {
  assert.equal(
    describeServiceState(updating([undefined, undefined, undefined])),
    'updating, 3 of 3 replicas ready',
  )
})

test('a restart names each service once, with its hosts', () => {
  const proxy = { project: 'shop', service: 'proxy', number: 1 }
  const web = { project: 'shop', service: 'web', number: 2 }
  const placement = {
    hosts: [
      { id: 'a', name: 'h1' },
      { id: 'b', name: 'h2' },
    ],
    replicas: [
      { ...proxy, host: 'a' },
      { ...proxy, host: 'b' },
      { ...web, number: 1, host: 'a' },
      { ...web, host: 'b' },
    ],
  } as never
  assert.equal(describeTargets([proxy, proxy, web], placement), 'proxy on h1, h2; web on h2')
})

test('without a terminal, an image transfer does not print a line per megabyte', async (t) => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const web = { name: 'web', ready: 0, wanted: 1 }
  async function* states() {
    for (; now < 8_000; now += 100) {
      const replicas = [{ waiting_for: [`image web (${now / 100} of 80 MB from h1)`] }]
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
