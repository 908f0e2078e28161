import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { findHostFault } from '../../../src/runtime/health/find-host-fault.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import type { TaskHistory } from '../../../src/runtime/reconciler/task-history.ts'
import { toObservedReplica } from '../../../src/runtime/replicas/observed-replicas.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { child } from '../reconcile-input.ts'
import { container } from '../replicas/fixtures.ts'

const NO_SPACE = 'create container web: mkdir /var/lib/docker/overlay2/1: no space left on device'

const observe = (history: Partial<TaskHistory>, running?: ObservedContainer, isStuck = false) => {
  const decision = { state: running ? 'running' : 'backoff', container: running } as const
  const { failure, hostFault } = toObservedReplica(
    { ...child('web', { history }), decision, status: {} as TaskStatus },
    { container: undefined, isReady: false, image: { description: 'image web', isStuck } },
  )
  return [failure, hostFault]
}

describe('a failure to start a replica', () => {
  test("is the host's if it lacks something", () => {
    for (const [reason, fault] of [
      [NO_SPACE, 'disk'],
      ['create container web: mkdir /var/lib/docker/overlay2/1: read-only file system', 'disk'],
      ['start container 1: fork/exec /usr/bin/runc: cannot allocate memory', 'memory'],
      ['start container 1: could not select device driver "" with capabilities', 'resources'],
      [new Error('start web', { cause: new DockerError('timeout', 'in any words') }), 'engine'],
    ] as const) {
      assert.equal(findHostFault(reason), fault, String(reason))
    }
  })

  test("is the service's if any host would have it", () => {
    for (const reason of [
      'start container 1: exec: "nope": executable file not found in $PATH',
      'start container 1: error mounting "/a" to rootfs at "/b/c": mkdir /b/c: read-only file system',
      'create container web: Minimum memory limit allowed is 6MB',
    ]) {
      assert.equal(findHostFault(reason), undefined, reason)
    }
  })

  test('counts after three tries, or when the image does not come', () => {
    assert.deepEqual(observe({ failures: 2, reason: NO_SPACE, code: 'disk' }), [
      undefined,
      undefined,
    ])
    assert.deepEqual(observe({ failures: 3, reason: NO_SPACE, code: 'disk' }), [NO_SPACE, 'disk'])
    assert.deepEqual(observe({}, undefined, true), ['could not get image web', 'image'])
  })

  test('is judged by its code, whatever its reason says', () => {
    assert.deepEqual(observe({ failures: 3, reason: 'oops', code: 'disk' }), ['oops', 'disk'])
    assert.deepEqual(observe({ failures: 3, reason: NO_SPACE, code: 'exit' }), [
      NO_SPACE,
      undefined,
    ])
    assert.deepEqual(observe({ failures: 1, reason: 'oops', code: 'port-in-use' }), [
      'oops',
      undefined,
    ])
  })

  test('is over when the new container runs, but not while an older one does', () => {
    const history = { failures: 3, reason: NO_SPACE, code: 'disk' } as const
    assert.deepEqual(observe(history, container('web', 'right')), [undefined, undefined])
    assert.deepEqual(observe(history, container('web', 'older')), [NO_SPACE, 'disk'])
  })

  test("is not the host's because of what a health check prints", () => {
    const health = { status: 'unhealthy', output: 'no space left on device' } as const
    const unhealthy = container('web', 'right', { health } as Partial<ObservedContainer>)
    assert.deepEqual(observe({}, unhealthy), [`is unhealthy: ${health.output}`, undefined])
  })
})
