import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { confirm } from '../../../src/operations/streams/confirm.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { toObservedContainer } from '../../../src/runtime/observed-container.ts'
import { stopAndRemoveContainer } from '../../../src/runtime/remove-container.ts'
import { HOST_VOLUME_SCOPE } from '../../../src/runtime/replicas/replica-container.ts'
import { createFakeEngine } from '../../runtime/fake-engine.ts'
import { startFakeNode } from '../../runtime/fake-node.ts'
import { serfnode } from '../harness.ts'

describe('serfnode gc', () => {
  /** An engine with the child of a removed node. */
  const start = async () => {
    const engine = createFakeEngine({ db: ['/data'], serfnode: [] })
    const node = await startFakeNode(engine, 'web')
    const volume = engine.volumeAt(await node.run('db'), '/data') ?? ''
    await engine.docker.removeContainer(node.id, { force: true })
    const gc = (...argv: string[]) =>
      serfnode(['gc', ...argv], { docker: async () => engine.docker as unknown as Docker })
    return { engine, volume, gc }
  }

  test('removes the child at once, but its volume only on request', async () => {
    const { engine, volume, gc } = await start()
    const first = await gc()
    const left = `left: volume ${volume} (data of child db of node web, at /data)\n`
    assert.equal(first.stdout, `removed db_app_web (child of web, which was removed)\n${left}`)
    assert.equal(first.stderr, 'to remove them with all data: serfnode gc --volumes\n')
    assert.ok(engine.volumes().includes(volume))
    assert.equal((await gc('--dry-run', '--volumes')).stdout, left)
    assert.equal((await gc('--volumes')).stdout, `${left}removed volume ${volume}\n`)
    assert.deepEqual(engine.volumes(), [])
    assert.equal((await gc()).stderr, 'nothing to remove\n')
  })

  for (const name of ['serfnode-host', 'my-host']) {
    test(`keeps the volume of a replica that has no container, while the host's node ${name} exists`, async () => {
      const { docker, volumeAt, volumes } = createFakeEngine({ db: ['/data'] })
      const gc = () =>
        serfnode(['gc', '--volumes'], { docker: async () => docker as unknown as Docker })
      await docker.createContainer(name, {
        Image: 'serfnode',
        Env: ['SERFNODE_HOST=1'],
        Labels: { [LABEL.image]: '1.18.0' },
      })
      await docker.createContainer('db', { Image: 'db', Labels: { [LABEL.replica]: 'shop/db/1' } })
      const volume = volumeAt('db', '/data') ?? ''
      const replica = toObservedContainer(await docker.inspectContainer('db'))
      await stopAndRemoveContainer(docker, replica, { scope: HOST_VOLUME_SCOPE })

      assert.match((await gc()).stdout, /kept, since its node may need it again/)
      assert.ok(volumes().includes(volume))
      await docker.removeContainer(name)
      await gc()
      assert.deepEqual(volumes(), [])
    })
  }

  test('prints what it did as JSON, with volumes only on request', async () => {
    const { volume, gc } = await start()
    const [child, ...others] = JSON.parse((await gc('--json')).stdout)
    assert.deepEqual([child.container, child.removed, others], ['db_app_web', true, []])
    assert.deepEqual(JSON.parse((await gc('--json')).stdout), [])
    const expected = { volume, node: 'web', child: 'db', target: '/data' }
    const dryRun = await gc('--json', '--volumes', '--dry-run')
    assert.deepEqual(JSON.parse(dryRun.stdout), [{ ...expected, removed: false }])
    assert.deepEqual(JSON.parse((await gc('--json', '--volumes')).stdout), [
      { ...expected, removed: true },
    ])
  })
})

test('a confirmation needs a terminal, and accepts only yes', async () => {
  const ask = (text: string, isTTY = true): Promise<boolean | undefined> => {
    const stdin = Object.assign(Readable.from([Buffer.from(text)]), { isTTY })
    const err = { isTty: true, write: () => {} } as never
    return confirm('remove it?', { stdin, err, signal: new AbortController().signal })
  }
  for (const text of ['y\n', 'Yes\n']) assert.equal(await ask(text), true)
  for (const text of ['\n', 'n\n', 'yesterday\n', '']) assert.equal(await ask(text), false)
  assert.equal(await ask('y\n', false), undefined)
})
