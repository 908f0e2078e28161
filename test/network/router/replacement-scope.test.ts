import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { ensureRouter } from '../../../src/network/router/ensure-router.ts'
import {
  ROUTER_VERSION,
  ROUTER_VERSION_LABEL,
} from '../../../src/network/router/router-container.ts'

describe('an existing router', () => {
  const actions = async ({ version = `${ROUTER_VERSION}`, Running = true, canStart = true }) => {
    const done: string[] = []
    const docker = {
      inspectContainer: async () => ({}),
      startContainer: async () =>
        canStart
          ? done.push('start')
          : Promise.reject(new DockerError('not-found', 'no network', { facts: { status: 404 } })),
      // What follows a removal is not under test.
      removeContainer: () => Promise.reject(new Error('remove')),
    }
    const existing = {
      Config: { Labels: { [ROUTER_VERSION_LABEL]: version } },
      State: { Running },
      NetworkSettings: { Networks: { serfnode: {} } },
    }
    const spec = { uplink: { network: 'serfnode', address: '192.0.2.2' } }
    await ensureRouter(docker as never, 'router', spec as never, existing as never).catch(
      (error: Error) => done.push(error.message),
    )
    return done
  }

  test('is removed only if it is outdated or cannot start', async () => {
    assert.deepEqual(await actions({}), [])
    assert.deepEqual(await actions({ Running: false }), ['start'])
    assert.deepEqual(await actions({ Running: false, canStart: false }), ['remove'])
    assert.deepEqual(await actions({ version: 'old' }), ['remove'])
  })

  test('of an earlier version is replaced', async () => {
    assert.deepEqual(await actions({ version: '2' }), ['remove'])
  })
})
