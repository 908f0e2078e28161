import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createFakeEngine } from '../fake-engine.ts'
import { startFakeNode } from '../fake-node.ts'

describe('the container name of a child', () => {
  test('is freed for a new node of that name by renaming the child of the renamed node', async () => {
    const engine = createFakeEngine({ db: ['/data'] })
    const { docker } = engine
    const before = await startFakeNode(engine, 'shop')
    const kept = (await docker.inspectContainer(await before.run('db'))).Id
    for (const nth of ['1', '2']) {
      await docker.renameContainer('shop', `shop-${nth}`)
      const next = await startFakeNode(engine, 'shop')
      assert.equal(await next.run('db'), 'db_app_shop')
    }
    const names = ['db_app_shop', 'db_app_shop-1', 'db_app_shop-2', 'shop', 'shop-1', 'shop-2']
    assert.deepEqual(engine.containers(), names)
    const { Id, State } = await docker.inspectContainer('db_app_shop-1')
    assert.deepEqual([Id, State.Running], [kept, true])
    const volumes = names.slice(0, 3).map((name) => engine.volumeAt(name, '/data'))
    assert.equal(new Set(volumes).size, 3)
  })

  test('is freed even if the name that matches the renamed node is in use', async () => {
    const engine = createFakeEngine({ db: [] })
    await (await startFakeNode(engine, 'shop')).run('db')
    await engine.docker.renameContainer('shop', 'old')
    await engine.docker.createContainer('db_app_old', { Image: 'db' })
    await (await startFakeNode(engine, 'shop')).run('db')
    assert.equal(
      engine.containers().filter((name) => /^db_app_old_[0-9a-f]{6}$/.test(name)).length,
      1,
    )
  })

  test('is not taken from an unrelated container', async () => {
    const engine = createFakeEngine({ db: [] })
    await engine.docker.createContainer('db_app_shop', { Image: 'db' })
    const node = await startFakeNode(engine, 'shop')
    await assert.rejects(node.run('db'), /used by another container; choose another name/)
  })
})
