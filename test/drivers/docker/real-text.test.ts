// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { readLocalText } from '../../../src/drivers/docker/api/read-text.ts'
import { docker as run } from '../../support/docker.ts'
import { realEngine } from './real-engine.ts'

describe("a file in a container that mounts the host's root", () => {
  const engine = realEngine('text')
  const { docker } = engine
  const NAME = `${engine.prefix}-a`
  before(async () => {
    await engine.run('a', { HostConfig: { Binds: ['/:/host:ro'] } })
    await run('exec', NAME, 'sh', '-c', 'echo "hällo" > /a; mkdir /folder')
  })
  const countMounts = async () =>
    Number(await run('exec', NAME, 'grep', '-c', '', '/proc/self/mountinfo'))

  test("can be read repeatedly without doubling the container's mounts", async () => {
    const first = await countMounts()
    for (let n = 0; n < 6; n++) assert.equal(await docker.readText(NAME, '/a'), 'hällo\n')
    // Other containers start and stop on the host meanwhile.
    const last = await countMounts()
    assert.ok(last < 2 * first, `${first} mounts became ${last}`)
  })

  test('is undefined if it is missing, and an error if it is not a file', async () => {
    assert.equal(await docker.readText(NAME, '/none'), undefined)
    assert.equal(await docker.readText(NAME, '/a/b'), undefined)
    await assert.rejects(docker.readText(NAME, '/folder'), { code: 'bad-request' })
    await assert.rejects(docker.readText(`${NAME}-none`, '/a'), { code: 'not-found' })
  })

  test('is read by root without an exec, but never through a link or from another process', async () => {
    await run('exec', NAME, 'ln', '-s', '/etc', '/link')
    const container = await docker.inspectContainer(NAME)
    assert.equal(
      readLocalText(container, '/a', 100),
      process.getuid?.() === 0 ? 'hällo\n' : undefined,
    )
    for (const path of ['/link/passwd', '/folder', '/none'])
      assert.equal(readLocalText(container, path, 1e6), undefined, path)
    const elsewhere = { ...container, State: { ...container.State, Pid: process.pid } }
    assert.equal(readLocalText(elsewhere, '/etc/passwd', 1e6), undefined)
  })

  test('is read from its layer when the container is stopped', async () => {
    await run('kill', NAME)
    assert.equal(await docker.readText(NAME, '/a'), 'hällo\n')
    assert.equal(await docker.readText(NAME, '/none'), undefined)
  })
})
