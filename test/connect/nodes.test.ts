import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { stripNodeOption } from '../../src/cli/forward/run-in-node.ts'
import {
  findNodes,
  isNode,
  isOnEngine,
  type NodeOnEngine,
  resolveNode,
  selectRunningNode,
} from '../../src/connect/nodes/nodes.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import type { CommandError } from '../../src/lib/command-error.ts'
import { container, fakeEngine, id } from './fake-engine.ts'

const node = (letter: string, change: Partial<NodeOnEngine> = {}): NodeOnEngine => ({
  containerId: id(letter),
  container: `box-${letter}`,
  name: `web-${letter}`,
  state: 'running',
  image: 'my_web',
  createdS: 1,
  boot: { id: `web-${letter}.123456`, name: `web-${letter}`, cluster: 'default', role: 'web' },
  ...change,
})

describe('resolving a node', () => {
  const nodes = [node('a'), node('b'), node('c', { container: 'web-a', name: 'other' })]

  test('tries container name, node name, member id and container id prefix, in this order', () => {
    assert.equal(resolveNode(nodes, 'box-b').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'web-b').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'web-b.123456').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'bb').containerId, id('b'))
    assert.equal(resolveNode(nodes, 'web-a').containerId, id('c'))
  })

  test("accepts the host's name for the node of a host, after all other names", () => {
    const boot = { id: 'host-d.1', name: 'host-d', cluster: 'default', role: 'host', machine: 'h3' }
    const hostNode = node('d', { name: 'host-d', boot })
    assert.equal(resolveNode([...nodes, hostNode], 'h3'), hostNode)
    assert.equal(resolveNode([...nodes, hostNode], 'host-d'), hostNode)
    assert.equal(resolveNode([hostNode, node('e', { name: 'h3' })], 'h3').containerId, id('e'))
  })

  test('fails with a list of the nodes if none has the name', () => {
    assert.throws(() => resolveNode(nodes, 'nope'), {
      code: 'no-node',
      facts: { hint: 'nodes here: box-a, box-b, web-a' },
    })
  })

  test('fails if two nodes have the name', () => {
    const twins = [node('a', { name: 'x' }), node('b', { name: 'x' })]
    assert.throws(() => resolveNode(twins, 'x'), { code: 'usage', message: /box-a and box-b/ })
  })

  test('picks the oldest node that is up if none is named', () => {
    const { boot: _, ...starting } = node('a')
    assert.equal(selectRunningNode([starting, node('b')]).containerId, id('b'))
    assert.equal(selectRunningNode([starting]).containerId, id('a'))
    assert.equal(
      selectRunningNode([node('a', { state: 'exited' }), node('b')]).containerId,
      id('b'),
    )
  })

  test('needs a name if nodes of several clusters are running', () => {
    const boot = { id: 'x', name: 'x', cluster: 'test', role: 'web' }
    const nodes = [node('a'), node('b', { boot })]
    assert.throws(() => selectRunningNode(nodes), { code: 'usage', message: /2 clusters/ })
    assert.equal(selectRunningNode(nodes, 'box-b').containerId, id('b'))
    const hint = 'run the command inside a node: docker exec NODE serfnode ps --node far'
    assert.throws(() => selectRunningNode(nodes, undefined, hint), {
      facts: { hint: `${hint}: box-a (default), box-b (test)` },
    })
  })

  test('treats a short id prefix as the name of a remote node', () => {
    for (const name of ['box-b', 'web-b', 'web-b.123456', id('b'), id('b').slice(0, 12)]) {
      assert.equal(isOnEngine(nodes, name), true, name)
    }
    for (const name of ['bb', 'bbbbbbbbbbb', 'nope']) {
      assert.equal(isOnEngine(nodes, name), false, name)
    }
  })

  test('needs the node to be running', () => {
    const stopped = [node('a', { state: 'exited' })]
    assert.throws(() => selectRunningNode(stopped, 'box-a'), {
      facts: { hint: 'start it on its machine: docker start box-a' },
    })
    assert.throws(() => selectRunningNode(stopped), {
      facts: { hint: 'start one on its machine: docker start box-a' },
    })
    assert.throws(() => selectRunningNode([]), { code: 'no-node' })
  })

  test('suggests up first where there is no node', () => {
    assert.throws(
      () => selectRunningNode([]),
      ({ facts }: CommandError) => /^[^;]*: serfnode up;/.test(`${facts['hint']}`),
    )
  })
})

test('a command line is forwarded into a node without its --node', () => {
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
  for (const [argv, expected] of cases) assert.deepEqual(stripNodeOption(argv), expected)
})

describe('the nodes of an engine', () => {
  test('exclude children, helpers, the CLI in a container, and build steps', () => {
    const image = { 'io.serfnode.image': '1.18.0' }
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

  test('are found even if one of them cannot be read', async () => {
    const broken = new DockerError('server', 'read: the mount is not possible')
    const containers = [container({}), container({ Id: id('b'), Names: ['/b'] })]
    const nodes = await findNodes(fakeEngine(containers, { [`${id('a')} boot.json`]: broken }))
    assert.deepEqual(
      nodes.map((node) => node.container),
      ['a', 'b'],
    )
  })

  test('are not guessed if the engine is unreachable', async () => {
    const unreachable = new DockerError('unreachable', 'no engine')
    await assert.rejects(
      findNodes(fakeEngine([container({})], { [`${id('a')} boot.json`]: unreachable })),
      unreachable,
    )
  })
})
