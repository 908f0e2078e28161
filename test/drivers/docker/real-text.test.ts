// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { docker as run } from '../../support/docker.ts'
import { realEngine } from './real-engine.ts'

describe("a file of a container in which the host's root is mounted", () => {
  const engine = realEngine('text')
  const { docker } = engine
  const NAME = `${engine.prefix}-a`
  before(async () => {
    await engine.run('a', { HostConfig: { Binds: ['/:/host:ro'] } })
    await run('exec', NAME, 'sh', '-c', 'echo "hällo" > /a; mkdir /folder')
  })
  const mounts = async () =>
    Number(await run('exec', NAME, 'grep', '-c', '', '/proc/self/mountinfo'))

  test('is read as often as wanted: an archive would double its mounts each time', async () => {
    const first = await mounts()
    for (let n = 0; n < 6; n++) assert.equal(await docker.readText(NAME, '/a'), 'hällo\n')
    // Other containers come and go on the host meanwhile.
    const last = await mounts()
    assert.ok(last < 2 * first, `${first} mounts became ${last}`)
  })

  test('is undefined when it is not there, and an error when it is none', async () => {
    assert.equal(await docker.readText(NAME, '/none'), undefined)
    assert.equal(await docker.readText(NAME, '/a/b'), undefined)
    await assert.rejects(docker.readText(NAME, '/folder'), { code: 'bad-request' })
    await assert.rejects(docker.readText(`${NAME}-none`, '/a'), { code: 'not-found' })
  })

  test('is read from its layer when the container is stopped', async () => {
    await run('kill', NAME)
    assert.equal(await docker.readText(NAME, '/a'), 'hällo\n')
    assert.equal(await docker.readText(NAME, '/none'), undefined)
  })
})
