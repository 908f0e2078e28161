// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { newSecret } from '../../../src/cluster/secret/secret.ts'
import { encodeToken } from '../../../src/cluster/secret/token.ts'
import type { CommandError } from '../../../src/lib/command-error.ts'
import { deployHost } from '../../../src/operations/deploy/deploy-host.ts'
import { HOST_ENV } from '../../../src/operations/hosts/host-node.ts'
import { launchNode } from '../../../src/operations/run-node/launch-node.ts'
import { HOST_NODE, LABEL } from '../../../src/runtime/labels.ts'
import { atEachCall, succeed, up } from './faults.ts'
import { type Build, type Command, createNodeEngine } from './node-engine.ts'

const peer = encodeToken({ ...newSecret(), seeds: [{ address: '192.0.2.2:7946' }] })
const OPTIONS = { restart: 'no', timeout: 60_000 }

const hostAdd: Command = (docker, context) =>
  deployHost(
    { docker, host: { at: 'ssh://h2', run: async () => 0 } as never },
    { ...OPTIONS, peer },
    context,
  )
const runReplace: Command = (_, context) =>
  launchNode(
    { ...OPTIONS, image: 'web', name: 'web', volume: ['/data'], replace: true },
    context,
    () => {},
  )

const UP = { command: up, name: HOST_NODE, reach: 'hosts' } as const
const SCENARIOS = {
  up: UP,
  'host add': { command: hostAdd, name: HOST_NODE, reach: 'hosts' },
  'run --replace': { command: runReplace, name: 'web', reach: 'hosts' },
} as const
type Scenario = (typeof SCENARIOS)[keyof typeof SCENARIOS]

/** An engine with a replica and the node `old`, whose image is now `build`. */
const outdated = async ({ command, reach, name }: Scenario, build: Build) => {
  const engine = createNodeEngine(reach)
  await succeed(engine, command)
  await engine.replica('shop/db/1')
  const { Id, Mounts } = await engine.docker.inspectContainer(name)
  if (name === 'web') await engine.run('db_app_web', { [LABEL.owner]: Id, [LABEL.child]: 'db' })
  const { Name = '', Destination } = Mounts[0]!
  const state = await engine.docker.inspectVolume(Name)
  engine.state.build = build
  const assertRuns = async (expected: Build): Promise<void> => {
    assert.deepEqual(await engine.describeNodes(), [`${name} ${expected} running`])
    assert.equal(await engine.docker.inspectVolume(engine.volumeAt(name, Destination)!), state)
    assert.equal((await engine.observe('shop-db-1')).status, 'running')
    assert.deepEqual(
      engine.containers().filter((each) => each.includes('_before')),
      [],
    )
    assert.deepEqual(
      engine.killed.filter((each) => each.includes('_before')),
      [],
    )
  }
  return { ...engine, assertRuns }
}

describe('replacing a node', { concurrency: true }, () => {
  for (const [title, scenario] of Object.entries(SCENARIOS)) {
    const { command, name, reach } = scenario

    test(`${title} restores the old node if the new one exits, and fails with the cause`, async () => {
      const engine = await outdated(scenario, 'exits')
      const { error, stderr } = await engine.execute(command)
      await engine.assertRuns('old')
      assert.match(String(error), /it exited with code/)
      assert.match(stderr, /the cause.*the old node is running again/s)
    })

    test(`${title} starts the first node when repeated after a kill at any call`, () =>
      atEachCall(
        'kill',
        command,
        async () => createNodeEngine(reach),
        async (engine) => {
          await succeed(engine, command)
          assert.deepEqual(await engine.describeNodes(), [`${name} old running`])
        },
      ))

    test(`${title} finishes when repeated after a kill at any call`, () =>
      atEachCall(
        'kill',
        command,
        () => outdated(scenario, 'new'),
        async (engine) => {
          await succeed(engine, command)
          await engine.assertRuns('new')
        },
      ))

    test(`${title} restores the old node when a failing run is killed at any call, and repeated`, () =>
      atEachCall(
        'kill',
        command,
        () => outdated(scenario, 'exits'),
        async (engine) => {
          assert.match(String((await engine.execute(command)).error), /it exited with code/)
          await engine.assertRuns('old')
        },
      ))

    for (const type of ['refuse', 'drop'] as const) {
      test(`${title} leaves one working node if the engine ${type}s any call`, () =>
        atEachCall(
          type,
          command,
          () => outdated(scenario, 'new'),
          async (engine, error) => {
            // A backup that could not be removed stays until the next run.
            const nodes = (await engine.describeNodes()).filter(
              (node) => !/_before.* old exited/.test(node),
            )
            assert.match(nodes.join(), RegExp(`^${name} (new${error ? '|old' : ''}) running$`))
            await succeed(engine, command)
            await engine.assertRuns('new')
          },
        ))
    }

    test(`${title} takes turns with concurrent commands`, async () => {
      const engine = await outdated(scenario, 'new')
      await Promise.all([1, 2, 3].map(() => succeed(engine, command)))
      await engine.assertRuns('new')
    })
  }
})

test('host add refuses a machine whose host node has another name', async () => {
  const engine = createNodeEngine('hosts')
  await engine.run(
    `${HOST_NODE}_before`,
    { [LABEL.image]: '1.18.0' },
    { Env: HOST_ENV, isStopped: true },
  )
  assert.match(String((await engine.execute(hostAdd)).error), /is already a host/)
})

describe('up', () => {
  test('asks the engine three times if the node is current', async () => {
    const { calls } = await succeed(await outdated(UP, 'old'), up)
    assert.deepEqual(calls.sort(), ['inspectContainer', 'inspectImage', 'listContainers'])
  })

  test('gives the address back to the old node if the new one does not take it', async (t) => {
    const engine = await outdated(UP, 'mute')
    let now = 0
    t.mock.method(performance, 'now', () => (now += 20_000))
    assert.match(String((await engine.execute(up)).error), /does not take over the services/)
    await engine.assertRuns('old')
  })

  test('says that it has removed the new node only if it has', async (t) => {
    let now = 0
    t.mock.method(performance, 'now', () => (now += 20_000))
    const removed = await (await outdated(UP, 'mute')).execute(up)
    const refuse = () => Promise.reject(new Error('no answer'))
    const kept = await (await outdated(UP, 'mute')).execute((docker, context) =>
      up({ ...docker, removeContainer: refuse }, context),
    )
    assert.match(kept.stderr, /could not undo the changes/)
    const hints = [removed, kept].map(({ error }) => (error as CommandError).facts['hint'])
    assert.deepEqual(hints, ['the new node was removed', undefined])
  })

  test('says the same of a new node that has exited', async (t) => {
    let now = 0
    t.mock.method(performance, 'now', () => (now += 20_000))
    const refuse = () => Promise.reject(new Error('no answer'))
    const removed = await (await outdated(UP, 'exits')).execute(up)
    const kept = await (await outdated(UP, 'exits')).execute((docker, context) =>
      up({ ...docker, removeContainer: refuse }, context),
    )
    const [first, second] = [removed, kept].map(
      ({ error }) => `${error}: ${(error as CommandError).facts['hint']}`,
    )
    assert.match(first!, /exited with code \d+: the new node was removed; see the log above$/)
    assert.match(second!, /exited with code \d+: see the log above$/)
  })

  test("does not remove a user's container that has the name of the lock", async () => {
    const engine = await outdated(UP, 'new')
    await engine.run(`serfnode-lock-${HOST_NODE}`, {}, { isStopped: true })
    assert.match(String((await engine.execute(up)).error), /another container is named/)
    await engine.assertRuns('old')
  })
})
