import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { openShop } from './previewed-shop.ts'

describe('a dry run of up', () => {
  const openWithoutNode = async (t: TestContext) => {
    const shop = await openShop(t)
    await shop.docker.removeContainer('serfnode-host', { force: true })
    Object.assign(shop.docker, { version: async () => ({ Arch: 'amd64', ApiVersion: '1.41' }) })
    shop.define()
    return shop
  }

  test('says that it would start the first node, and starts none', async (t) => {
    const shop = await openWithoutNode(t)
    assert.match(await shop.succeed('up --dry-run'), /^would start the node of this host\n/)
    assert.deepEqual(await shop.docker.listContainers({ all: true }), [])
  })

  test('leaves a stopped node stopped, and says how to start it', async (t) => {
    const shop = await openWithoutNode(t)
    await shop.startNode({}, true)
    await shop.refuses('up --dry-run', /which is stopped\n.*docker start serfnode-host/)
    assert.notEqual((await shop.observe('serfnode-host')).status, 'running')
  })

  test('joins no cluster', async (t) => {
    const shop = await openWithoutNode(t)
    shop.env['PEER'] = '192.0.2.1'
    await shop.refuses('up --dry-run', /cannot see the cluster that this host would join/)
    assert.deepEqual(await shop.docker.listContainers({ all: true }), [])
  })

  test('tells a pull from a build, and stores nothing', async (t) => {
    const shop = await openShop(t)
    Object.assign(shop.docker, { inspectImage: async () => undefined })
    shop.write('Dockerfile', 'FROM scratch')
    shop.define('', '  api: { build: ., network_mode: none }\n')
    const output = await shop.succeed('up --dry-run')
    assert.match(output, /^would pull image app$/m)
    assert.match(output, /^would build image shop-api$/m)
    assert.deepEqual(
      shop.posts.filter((post) => post.startsWith('/v1/projects/shop/up')),
      [],
    )
  })
})
