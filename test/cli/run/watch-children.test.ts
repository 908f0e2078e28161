import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { watchChildren } from '../../../src/cli/run/watch-children.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'

const quiet = { update: () => {}, rewrites: false, done: () => {} }
const { signal } = new AbortController()
const node = { id: 'web.1', name: 'web', role: 'web', cluster: 'c', phase: 'up', warnings: [] }
const app = { name: 'app', container: 'app_app_web', image: 'x', restarts: 0, warnings: [] }

/** What is found of a node with this status, at the first look. */
const watch = (status: object | undefined, options = { timeoutMs: -1, endsAtFailure: false }) => {
  const readText = async (): Promise<string> => {
    if (status === undefined) throw new DockerError('conflict', 'the container is not running')
    return JSON.stringify({ ...node, ...status })
  }
  return watchChildren({ readText }, 'id', { ...options, progress: quiet, signal })
}

describe('the children of a node that has come up', () => {
  test('are up when the node tells others of its service', async () => {
    const status = { service_ip: '10.0.0.1', children: [{ ...app, state: 'running' }] }
    assert.deepEqual(await watch(status), { isUp: true, down: [] })
  })

  test('are not up when one waits or has ended, even if it runs again', async () => {
    const again = { ...app, state: 'running', restarts: 1, last_reason: 'exited with code 1' }
    const waits = { ...app, name: 'late', state: 'waiting' }
    const up = { ...app, name: 'db', state: 'running' }
    const { isUp, down } = await watch({ children: [up, again, waits] })
    assert.deepEqual([isUp, down.map(({ name }) => name)], [false, ['app', 'late']])
    const soon = { timeoutMs: 60_000, endsAtFailure: true }
    const failed = await watch({ children: [up, again, waits] }, soon)
    assert.deepEqual(failed.down, [again])
  })

  test('are not up when their node has ended meanwhile', async () => {
    assert.deepEqual(await watch(undefined), { isUp: false, down: [] })
  })
})
