import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type EngineNode,
  findNodes,
  isNode,
  isOnEngine,
  resolveNode,
  selectRunningNode,
} from '../../../src/cli/engine/nodes.ts'
import { stripNodeOption } from '../../../src/cli/engine/run-in-node.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { container, fakeEngine, id } from './fake-engine.ts'

const node = (letter: string, change: Partial<EngineNode> = {}): EngineNode => ({
  containerId: id(letter),
  container: `box-${letter}`,
  name: `web-${letter}`,
  state: 'running',
  image: 'my_web',
  createdS: 1,
  boot: { id: `web-${letter}.123456`, name: `web-${letter}`, cluster: 'default', role: 'web' },
  ...change,
})

describe('the node that a command means', () => {
  const nodes = [node('a'), node('b'), node('c', { container: 'web-a', name: 'other' })]

  test('is found by container name, name, member name and start of the id, in this order', () => {
    assert.equal(resolveNode(nodes, 'box-b').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'web-b').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'web-b.123456').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'bb').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'web-a').containerId, id('c'))
  })

  test('is an error that lists the nodes when there is none of that name', () => {
    assert.throws(() => resolveNode(nodes, 'nope'), {
      code: 'no-node',
      facts: { hint: 'nodes here: box-a, box-b, web-a' },
    })
  })

  test('is an error when two have that name', () => {
    const twins = [node('a', { name: 'x' }), node('b', { name: 'x' })]
    assert.throws(() => resolveNode(twins, 'x'), { code: 'usage', message: /box-a and box-b/ })
  })

  test('is, when none is named, the oldest that is up', () => {
    const { boot: _, ...starting } = node('a')
    assert.equal(selectRunningNode([starting, node('b')]).containerId, id('b'))
    assert.equal(selectRunningNode([starting]).containerId, id('a'))
    assert.equal(
      selectRunningNode([node('a', { state: 'exited' }), node('b')]).containerId,
      id('b'),
    )
  })

  test('has to be named when nodes of several clusters run', () => {
    const boot = { id: 'x', name: 'x', cluster: 'test', role: 'web' }
    const nodes = [node('a'), node('b', { boot })]
    assert.throws(() => selectRunningNode(nodes), { code: 'usage', message: /2 clusters/ })
    assert.equal(selectRunningNode(nodes, 'box-b').containerId, id('b'))
    const how = 'run the command inside a node: docker exec NODE serfnode ps --node far'
    assert.throws(() => selectRunningNode(nodes, undefined, how), {
      facts: { hint: `${how}: box-a (default), box-b (test)` },
    })
  })

  test('is elsewhere when only the start of an id here is like its name', () => {
    for (const name of ['box-b', 'web-b', 'web-b.123456', id('b'), id('b').slice(0, 12)]) {
      assert.equal(isOnEngine(nodes, name), true, name)
    }
    for (const name of ['bb', 'bbbbbbbbbbb', 'nope']) {
      assert.equal(isOnEngine(nodes, name), false, name)
    }
  })

  test('has to run', () => {
    const stopped = [node('a', { state: 'exited' })]
    assert.throws(() => selectRunningNode(stopped, 'box-a'), {
      facts: { hint: 'start it: docker start box-a' },
    })
    assert.throws(() => selectRunningNode(stopped), {
      facts: { hint: 'start one: docker start box-a' },
    })
    assert.throws(() => selectRunningNode([]), { code: 'no-node' })
  })
})

test('a command line goes into a node without its --node', () => {
  const cases: [string[], string[]][] = [
    [
      ['members', '--node', 'a', '--json'],
      ['members', '--json'],
    ],
    [['--node=a', 'members'], ['members']],
    [
      ['event', 'x', '--node', 'a', '--', '--node', 'b'],
      ['event', 'x', '--', '--node', 'b'],
    ],
  ]
  for (const [given, expected] of cases) assert.deepEqual(stripNodeOption(given), expected)
})

describe('the nodes of an engine', () => {
  test('are not children, helpers, the CLI in a container, or steps of a build', () => {
    const image = { 'io.serfnode.image': '1' }
    assert.equal(isNode(container({})), true)
    assert.equal(isNode(container({ Command: '/usr/lib/serfnode/entry ps' })), false)
    assert.equal(isNode(container({ Command: '' })), true, 'as Podman shows a node')
    for (const Command of ['ps', 'logs --follow web']) {
      assert.equal(isNode(container({ Command })), false, `as Podman shows serfnode ${Command}`)
    }
    assert.equal(isNode(container({ Command: "/bin/sh -c '#(nop) EXPOSE 80'" })), false)
    assert.equal(isNode(container({ Labels: { ...image, 'io.serfnode.child': 'web' } })), false)
    assert.equal(isNode(container({ Labels: { ...image, 'io.serfnode.helper': 'cli' } })), false)
  })

  test('are found although one of them cannot be read', async () => {
    const broken = new DockerError('server', 'read: the mount is not possible')
    const all = [container({}), container({ Id: id('b'), Names: ['/b'] })]
    const found = await findNodes(fakeEngine(all, { [`${id('a')} boot.json`]: broken }))
    assert.deepEqual(
      found.map((one) => one.container),
      ['a', 'b'],
    )
  })

  test('are not guessed when the engine is gone', async () => {
    const gone = new DockerError('unreachable', 'no engine')
    await assert.rejects(
      findNodes(fakeEngine([container({})], { [`${id('a')} boot.json`]: gone })),
      gone,
    )
  })
})
