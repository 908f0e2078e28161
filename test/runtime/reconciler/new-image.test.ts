import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { observeChildren } from '../../../src/runtime/children/observe-children.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import { childSettings } from '../child-settings.ts'
import { container, inspected } from '../fixtures.ts'
import { child, NODE_STARTED_AT, reconcileInput } from '../reconcile-input.ts'

/** The step for a child whose image name now resolves to a new image. */
const stepFor = (observed: Partial<ObservedContainer>): string | undefined => {
  const containers = [container('app', { imageId: 'old', ...observed })]
  return plan(reconcileInput([child('app', { task: { imageId: 'new' }, containers })])).steps[0]
    ?.type
}

describe('a child whose image has been rebuilt', () => {
  const before = NODE_STARTED_AT - 1
  const since = NODE_STARTED_AT + 1

  test('gets the new image when its node starts, even if it kept running', () => {
    assert.equal(stepFor({ status: 'exited', startedAt: before }), 'create')
    assert.equal(stepFor({ status: 'running', startedAt: before }), 'create')
  })

  test('keeps the old image while the node is running, even after an exit', () => {
    assert.equal(stepFor({ status: 'running', startedAt: since }), undefined)
    assert.equal(stepFor({ status: 'exited', startedAt: since }), 'start')
  })

  test('is only started if it already has the current image', () => {
    assert.equal(stepFor({ status: 'exited', startedAt: before, imageId: 'new' }), 'start')
  })

  test('does not keep others from starting when the engine cannot read its image', async () => {
    const node = inspected()
    const { imageIds } = await observeChildren(
      {
        listContainers: async () => [],
        inspectContainer: async () => node,
        inspectImage: async (name) => {
          if (name === 'My App') throw new DockerError('bad-request', 'invalid reference format')
          return { Id: `id of ${name}` } as ImageInspect
        },
      },
      node.Id,
      [childSettings('a', { image: 'My App' }), childSettings('b', { image: 'b' })],
    )
    assert.deepEqual([...imageIds], [['b', 'id of b']])
  })
})
