// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { serveChildrenEngine } from '../../../src/agent/api/children-engine.ts'
import { connectDocker, type Docker } from '../../../src/drivers/docker/client.ts'
import { sendRequest } from '../../api/server/http-request.ts'
import { testCluster } from '../../support/cluster.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { BASE } from '../../support/images.ts'

describe("the engine that another node gets for a node's children", () => {
  const cluster = testCluster('children-engine')
  const [child, other] = [cluster.container('child'), cluster.container('other')]
  const stop = new AbortController()
  let folder: string
  let socketPath: string
  let engine: Docker

  before(async () => {
    for (const name of [child, other])
      await docker(
        'run',
        '-d',
        '--init',
        '--name',
        name,
        '--label',
        `${TEST_LABEL}=${cluster.cluster}`,
        BASE,
        'sleep',
        'infinity',
      )
    folder = await mkdtemp(join(tmpdir(), 'children-engine-'))
    socketPath = join(folder, 'children.sock')
    const findChild = async (name: string) => (name === child ? name : undefined)
    await serveChildrenEngine({
      path: socketPath,
      socketPath: '/var/run/docker.sock',
      findChild,
      signal: stop.signal,
    })
    engine = connectDocker({ socketPath })
  })
  after(async () => {
    stop.abort()
    cluster[Symbol.dispose]()
    await rm(folder, { recursive: true })
  })

  test('runs a command with its input, output and exit code', async () => {
    const stdin = 'x'.repeat(1_000_000)
    assert.deepEqual(await engine.exec(child, { cmd: ['sh', '-c', 'wc -c; exit 3'], stdin }), {
      exitCode: 3,
      stdout: '1000000\n',
      stderr: '',
    })
    assert.equal((await engine.exec(child, { cmd: ['id', '-u'], user: '7' })).stdout, '7\n')
  })

  test('refuses other containers, other calls, and privileges however they are spelled', async () => {
    await assert.rejects(engine.exec(other, { cmd: ['true'] }), /only run commands in the children/)
    await assert.rejects(engine.listContainers(), /only run commands in the children/)
    await assert.rejects(engine.inspectContainer(child), /only run commands in the children/)
    await assert.rejects(
      engine.exec(child, { cmd: ['true'], privileged: true }),
      /--privileged works only/,
    )
    const body = { Cmd: ['true'], privileged: true }
    const { Id } = JSON.parse(
      (await sendRequest({ socketPath }, `/containers/${child}/exec`, { method: 'POST', body }))
        .text,
    )
    assert.equal(
      JSON.parse((await sendRequest({ socketPath }, `/exec/${Id}/json`)).text).ProcessConfig
        .privileged,
      false,
    )
  })
})
