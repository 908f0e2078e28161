import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  findNodes,
  findUnambiguousNode,
  listNodes,
  resolveNode,
} from '../../../src/connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../../src/drivers/docker/container-types.ts'
import { listNodeViews } from '../../../src/operations/inspect/node-views.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { childContainer, container, fakeEngine, id } from '../../connect/fake-engine.ts'

const box = (letter: string, change: Partial<ContainerSummary> = {}) =>
  container({ Id: id(letter), Names: [`/box-${letter}`], ...change })

/**
 * An engine with the nodes `web-a` and so on. `read` records the letter of each node that is read.
 */
const recordingEngine = (containers: ContainerSummary[]) => {
  const files = containers.flatMap(({ Id }) => {
    const name = `web-${Id[0]}`
    const identity = { id: `${name}.123456`, name, role: 'web', cluster: 'default', phase: 'up' }
    return ['boot.json', 'status.json'].map((file) => [`${Id} ${file}`, identity])
  })
  const plain = fakeEngine(containers, Object.fromEntries(files))
  const read: string[] = []
  const readText = (containerId: string, path: string) => {
    read.push(containerId.slice(0, 1))
    return plain.readText(containerId, path)
  }
  return { docker: { ...plain, readText }, read }
}

describe('a command that names nodes', () => {
  const three = [box('a'), box('b'), box('c')]

  test('reads only those that are named by container', async () => {
    const { docker, read } = recordingEngine(three)
    const nodes = await findNodes(docker, ['box-c', 'box-a', 'box-c'])
    assert.equal(resolveNode(nodes, 'box-c').name, 'web-c')
    assert.deepEqual(read, ['a', 'c'])
  })

  test('reads no node whose children show that it has another name', async () => {
    const children = three.map(({ Id }) => {
      const child = childContainer(Id, 'app')
      return { ...child, Labels: { ...child.Labels, [LABEL.node]: `web-${Id[0]}` } }
    })
    const { docker, read } = recordingEngine([...three, ...children])
    assert.equal(resolveNode(await findNodes(docker, ['web-b']), 'web-b').container, 'box-b')
    assert.deepEqual(read, ['b'])
    assert.equal((await findNodes(docker, ['unknown'])).length, 3)
  })

  test('searches all nodes for any other name', async () => {
    const nodes = await findNodes(recordingEngine(three).docker, ['box-a', 'web-b'])
    assert.equal(resolveNode(nodes, 'web-b').container, 'box-b')
    assert.equal(nodes.length, 3)
  })

  test('lists only the named node, without the orphans of others', async () => {
    const { docker, read } = recordingEngine([...three, childContainer(id('f'), 'app')])
    const views = await listNodeViews(docker, id('b'))
    assert.deepEqual(
      views.map(({ node }) => node),
      ['web-b'],
    )
    assert.deepEqual(read, ['b'])
  })
})

describe('the node in which a command runs', () => {
  const stopped = box('c', { State: 'exited' })

  test('is found without a read if it is the only running one, or named by container', async () => {
    const { docker, read } = recordingEngine([stopped, box('a'), childContainer(id('a'), 'app')])
    assert.equal(findUnambiguousNode(await listNodes(docker)), id('a'))
    assert.equal(findUnambiguousNode([box('a'), box('b')], 'box-b'), id('b'))
    assert.deepEqual(read, [])
  })

  test('is not guessed among several, from another kind of name, or if it is stopped', async () => {
    const { docker } = recordingEngine([box('a'), box('b'), stopped])
    for (const name of [undefined, 'web-a', 'box-c']) {
      assert.equal(findUnambiguousNode(await listNodes(docker), name), undefined, name)
    }
  })
})
