import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  childDocument,
  childrenByName,
  nodeDocument,
} from '../../../src/runtime/children/documents.ts'
import { inspected } from '../fixtures.ts'

describe('the documents', () => {
  const node = inspected({ NetworkSettings: { IPAddress: '1.2.3.4', Ports: {}, Networks: {} } })
  const child = inspected({ Id: 'c', Name: '/app_app_web' })

  test('of a child contain the member name and network of its node, but no environment', () => {
    const { id, inspect } = childDocument('web.abc', child, node)
    assert.equal(id, 'web.abc')
    assert.deepEqual(
      Object.entries(inspect).find(([key]) => key === 'NetworkSettings')?.[1],
      node.NetworkSettings,
    )
    assert.ok(!JSON.stringify(inspect).includes('A=1'))
    assert.deepEqual(childrenByName('web.abc', [child], node), { app_app_web: { id, inspect } })
  })

  test('of a node contain its member name, but no environment', () => {
    const { id, inspect } = nodeDocument('web.abc', node)
    assert.equal(id, 'web.abc')
    assert.ok(!JSON.stringify(inspect).includes('A=1'))
    assert.deepEqual(node.Config.Env, ['A=1'])
  })
})
