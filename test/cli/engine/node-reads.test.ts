import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listNodeViews } from '../../../src/cli/engine/node-views.ts'
import {
  findNodes,
  findUnambiguousNode,
  listNodes,
  resolveNode,
} from '../../../src/cli/engine/nodes.ts'
import type { ContainerSummary } from '../../../src/drivers/docker/container-types.ts'
import { childContainer, container, fakeEngine, id } from './fake-engine.ts'

const box = (letter: string, change: Partial<ContainerSummary> = {}) =>
  container({ Id: id(letter), Names: [`/box-${letter}`], ...change })

/** Nodes `web-a` and so on; `read` has the letter of each node whose file was read. */
const watched = (all: ContainerSummary[]) => {
  const files = all.flatMap(({ Id }) => {
    const name = `web-${Id[0]}`
    const facts = { id: `${name}.123456`, name, role: 'web', cluster: 'default', phase: 'up' }
    return ['boot.json', 'status.json'].map((file) => [`${Id} ${file}`, facts])
  })
  const plain = fakeEngine(all, Object.fromEntries(files))
  const read: string[] = []
  const readText = (of: string, path: string) => {
    read.push(of.slice(0, 1))
    return plain.readText(of, path)
  }
  return { docker: { ...plain, readText }, read }
}

describe('a command that names nodes', () => {
  const three = [box('a'), box('b'), box('c')]

  test('by their containers reads only those', async () => {
    const { docker, read } = watched(three)
    const nodes = await findNodes(docker, ['box-c', 'box-a', 'box-c'])
    assert.equal(resolveNode(nodes, 'box-c').name, 'web-c')
    assert.deepEqual(read, ['a', 'c'])
  })

  test('in another way finds them among all', async () => {
    const nodes = await findNodes(watched(three).docker, ['box-a', 'web-b'])
    assert.equal(resolveNode(nodes, 'web-b').container, 'box-b')
    assert.equal(nodes.length, 3)
  })

  test('is shown its node alone, without the children that others left', async () => {
    const { docker, read } = watched([...three, childContainer(id('f'), 'app')])
    const shown = await listNodeViews(docker, id('b'))
    assert.deepEqual(
      shown.map(({ node }) => node),
      ['web-b'],
    )
    assert.deepEqual(read, ['b'])
  })
})

describe('the node in which a command runs', () => {
  const stopped = box('c', { State: 'exited' })

  test('is known without reading, if it is the only one that runs or its container is named', async () => {
    const { docker, read } = watched([stopped, box('a'), childContainer(id('a'), 'app')])
    assert.equal(findUnambiguousNode(await listNodes(docker)), id('a'))
    assert.equal(findUnambiguousNode([box('a'), box('b')], 'box-b'), id('b'))
    assert.deepEqual(read, [])
  })

  test('is not guessed among several, by another name, or if it does not run', async () => {
    const { docker } = watched([box('a'), box('b'), stopped])
    for (const name of [undefined, 'web-a', 'box-c']) {
      assert.equal(findUnambiguousNode(await listNodes(docker), name), undefined, name)
    }
  })
})
