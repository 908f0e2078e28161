// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { containerState, testCluster } from '../support/cluster.ts'
import { docker, sweep, TEST_LABEL, tryDocker } from '../support/docker.ts'
import { eventually } from '../support/eventually.ts'
import { BASE } from '../support/images.ts'

describe('the cleanup of a test', () => {
  const { cluster, container, [Symbol.dispose]: remove } = testCluster('cleaned')
  after(remove)

  test('waits for a container that another client is removing', async () => {
    const slow = container('slow')
    // Removing these folders takes the engine much longer than answering a request.
    const fill = 'mkdir /many && cd /many && seq 10000 | xargs mkdir'
    const label = ['--label', `${TEST_LABEL}=${cluster}`]
    await docker('run', '--name', slow, ...label, '--network', 'none', BASE, 'sh', '-c', fill)
    const other = tryDocker(['rm', slow])
    await eventually(async () => assert.match(await containerState(slow), /removing|absent/))
    sweep(cluster)
    assert.equal(await containerState(slow), 'absent')
    assert.equal((await other).code, 0)
  })
})
