import assert from 'node:assert/strict'
import { test } from 'node:test'
import { COMMANDS } from '../../src/cli/registry.ts'
import { isNode } from '../../src/connect/nodes/nodes.ts'
import { LABEL } from '../../src/runtime/labels.ts'

test('no container that runs a command of the image is taken for a node', () => {
  const runsNode = (Command: string) => isNode({ Labels: { [LABEL.image]: '1.18.0' }, Command })
  assert.ok(runsNode(''))
  assert.deepEqual(Object.keys(COMMANDS).filter(runsNode), [])
})
