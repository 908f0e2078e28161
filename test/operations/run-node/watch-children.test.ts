import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { watchChildren } from '../../../src/operations/run-node/watch-children.ts'

const quiet = { update: () => {}, rewrites: false, done: () => {} }
const { signal } = new AbortController()
const node = { id: 'web.1', name: 'web', role: 'web', cluster: 'c', phase: 'up', warnings: [] }
const app = { name: 'app', container: 'app_app_web', image: 'x', restarts: 0, warnings: [] }

/** The result of the first check of a node with this status. */
const watch = (status: object | undefined, options = { timeoutMs: -1, stopOnFailure: false }) => {
  const readText = async (): Promise<string> => {
    if (status === undefined) throw new DockerError('conflict', 'the container is not running')
    return JSON.stringify({ ...node, ...status })
  }
  return watchChildren({ readText }, 'id', { ...options, progress: quiet, signal })
}

describe('the children of a node that has come up', () => {
  test('are up once the node advertises its service', async () => {
    const status = { service_ip: '10.0.0.1', children: [{ ...app, state: 'running' }] }
    assert.deepEqual(await watch(status), { isUp: true, down: [] })
  })

  test('are not up if one is waiting or has exited, even if it was restarted', async () => {
    const restarted = { ...app, state: 'running', restarts: 1, last_reason: 'exited with code 1' }
    const waiting = { ...app, name: 'late', container: 'late_app_web', state: 'waiting' }
    const up = { ...app, name: 'db', container: 'db_app_web', state: 'running' }
    const { isUp, down } = await watch({ children: [up, restarted, waiting] })
    assert.deepEqual([isUp, down.map(({ name }) => name)], [false, ['app', 'late']])
    const soon = { timeoutMs: 60_000, stopOnFailure: true }
    const failed = await watch({ children: [up, restarted, waiting] }, soon)
    assert.deepEqual(failed.down, [restarted])
  })

  const failure = { state: 'failed', last_reason: 'exited with code 3' }
  const failedJob = { ...app, ...failure, name: 'shop-job-1', container: 'shop-job-1' }

  test("are up although one of the host's replicas has failed", async () => {
    const status = { service_ip: '10.0.0.1', children: [failedJob] }
    for (const stopOnFailure of [false, true])
      assert.deepEqual(await watch(status, { timeoutMs: -1, stopOnFailure }), {
        isUp: true,
        down: [],
      })
  })

  test("are not up if a host's own child has failed, which alone is named", async () => {
    const child = { ...app, ...failure }
    assert.deepEqual(await watch({ children: [child, failedJob] }), { isUp: false, down: [child] })
  })

  test('are not up if their node has exited', async () => {
    assert.deepEqual(await watch(undefined), { isUp: false, down: [] })
  })
})
