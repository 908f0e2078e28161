import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { observeChildren } from '../../../src/runtime/children/observe-children.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import type { TrackedTask } from '../../../src/runtime/reconciler/task.ts'
import { newHistory } from '../../../src/runtime/reconciler/task-history.ts'
import { childSettings } from '../child-settings.ts'
import { container, inspected } from '../fixtures.ts'

const NODE_STARTED = 1_000

/** What is done about a child whose image has been built anew. */
const stepFor = (last: Partial<ObservedContainer>): string | undefined => {
  const child: TrackedTask = {
    settings: childSettings('app'),
    wanted: { name: 'app_app_web', body: { Image: 'x' }, spec: 'right', warnings: [] },
    containers: [container('app', { madeOf: 'old', ...last })],
    imageId: 'new',
    history: newHistory(),
  }
  const { steps } = plan({
    now: 100_000,
    nodeStartedAt: NODE_STARTED,
    children: [child],
    unwanted: [],
    hands: new Map(),
    ends: new Map(),
    hasRole: () => false,
  })
  return steps[0]?.type
}

describe('a child whose image has been built anew', () => {
  const before = NODE_STARTED - 1
  const since = NODE_STARTED + 1

  test('gets the new one when its node starts, also if it has run on meanwhile', () => {
    assert.equal(stepFor({ status: 'exited', startedAt: before }), 'create')
    assert.equal(stepFor({ status: 'running', startedAt: before }), 'create')
  })

  test('keeps the old one while the node runs, also if it has ended', () => {
    assert.equal(stepFor({ status: 'running', startedAt: since }), undefined)
    assert.equal(stepFor({ status: 'exited', startedAt: since }), 'start')
  })

  test('is started as it was when its image is the same', () => {
    assert.equal(stepFor({ status: 'exited', startedAt: before, madeOf: 'new' }), 'start')
  })

  test('does not keep others from starting when the engine cannot read its image', async () => {
    const own = inspected()
    const { images } = await observeChildren(
      {
        listContainers: async () => [],
        inspectContainer: async () => own,
        inspectImage: async (name) => {
          if (name === 'My App') throw new DockerError('bad-request', 'invalid reference format')
          return { Id: `id of ${name}` } as ImageInspect
        },
      },
      own.Id,
      [childSettings('a', { image: 'My App' }), childSettings('b', { image: 'b' })],
    )
    assert.deepEqual([...images], [['b', 'id of b']])
  })
})
