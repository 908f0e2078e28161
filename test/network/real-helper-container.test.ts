// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { after, afterEach, before, describe, test } from 'node:test'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { runNodeHelper } from '../../src/drivers/docker/helpers/node-helper.ts'
import { testCluster } from '../support/cluster.ts'
import { docker, TEST_LABEL } from '../support/docker.ts'
import { type DockerProxy, startDockerProxy } from '../support/docker-proxy.ts'
import { untilEqual } from '../support/eventually.ts'
import { BASE } from '../support/images.ts'

describe('a helper container', () => {
  const { cluster, folder, [Symbol.dispose]: remove } = testCluster('helper')
  const end = new AbortController()
  let proxy: DockerProxy
  before(async () => {
    proxy = await startDockerProxy({ socketPath: join(folder, 'docker.sock') })
  })
  afterEach(() => proxy.heal())
  after(async () => {
    end.abort()
    await proxy.close()
    remove()
  })

  const greet = () =>
    runNodeHelper(
      {
        docker: connectDocker({ socketPath: proxy.socketPath, timeoutMs: 60_000 }),
        node: { id: randomBytes(6).toString('hex'), image: BASE },
        labels: { [TEST_LABEL]: cluster },
        signal: end.signal,
      },
      'greeting',
      { Entrypoint: ['echo'], Cmd: ['hello'], HostConfig: { NetworkMode: 'none' } },
    )
  const remaining = () => docker('ps', '-aq', '--filter', `label=${TEST_LABEL}=${cluster}`)

  test('is removed after it has printed its line', async () => {
    assert.equal(await greet(), 'hello')
    assert.equal(await remaining(), '')
  })

  test('returns its line while the engine cannot remove it, and is removed later', async () => {
    proxy.fault({ method: 'DELETE', path: /./, fault: { type: 'drop' } })
    assert.equal(await greet(), 'hello')
    assert.notEqual(await remaining(), '')
    proxy.heal()
    proxy.fault({ method: 'DELETE', path: /./, fault: { type: 'status', status: 500 }, times: 1 })
    await untilEqual(remaining, '')
  })
})
