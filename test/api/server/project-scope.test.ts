import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { child, createFakeNode, startServer } from './fake-node.ts'
import { sendRequest } from './http-request.ts'

describe("a replica's token", () => {
  /** All that the node has is of the project shop. */
  const open = async (t: TestContext) => {
    const node = createFakeNode()
    const services = node.api
      .projects!.list()
      .map((each) => ({ ...each, replicas: [{ container: 'shop-web-1' }] }))
    Object.assign(node.api.projects!, { list: () => services })
    node.updateStatus({
      children: [child('web', { container: 'shop-web-1' })],
      warnings: ['of shop'],
    })
    const server = await startServer(node, [], {
      right: 'control',
      findCaller: (token) => `${token}/app`,
    })
    t.after(() => server[Symbol.asyncDispose]())
    const call = (project: string, path: string, method = 'GET', headers = {}) =>
      sendRequest(server, path, {
        method,
        headers: { authorization: `Bearer ${project}`, ...headers },
      })
    return { node, call }
  }

  for (const path of ['replicas', 'projects', 'releases', 'node', 'children'])
    test(`shows only its own project at /v1/${path}`, async (t) => {
      const { call } = await open(t)
      assert.match((await call('shop', `/v1/${path}`)).text, /shop/)
      const { status, text } = await call('blog', `/v1/${path}`, 'GET', {
        'x-serfnode-project': 'shop',
      })
      assert.deepEqual([status, /shop/.test(text)], [200, false], text)
    })

  test('lists the replicas and the containers of its project, and no others', async (t) => {
    const { call, node } = await open(t)
    node.updateStatus({
      children: ['shop', 'blog'].map((name) => child(name, { container: `${name}-web-1` })),
    })
    const list = async (project: string, path: string) =>
      JSON.parse((await call(project, `/v1/${path}`)).text)[path].length
    assert.deepEqual([await list('shop', 'children'), await list('blog', 'children')], [1, 0])
    assert.deepEqual(
      [(await list('shop', 'replicas')) > 0, await list('blog', 'replicas')],
      [true, 0],
    )
  })

  test('neither reads nor restarts the containers of another project', async (t) => {
    const { call, node } = await open(t)
    assert.equal((await call('shop', '/v1/children/web/logs')).status, 200)
    assert.equal((await call('blog', '/v1/children/web/logs')).status, 404)
    assert.equal((await call('blog', '/v1/children/web/restart', 'POST')).status, 404)
    assert.deepEqual(
      node.actions.filter((each) => each.includes('restart')),
      [],
    )
  })

  test('is refused where all projects show', async (t) => {
    const { call } = await open(t)
    for (const path of [
      'logs',
      'hosts',
      'moments',
      'usage',
      'alerts',
      'risks',
      'handlers',
      'nodes/web-1/logs',
    ])
      assert.equal((await call('shop', `/v1/${path}`)).status, 403, path)
    assert.equal((await call('shop', '/metrics')).status, 403)
  })

  test('keeps its limit on another node', async (t) => {
    const { call, node } = await open(t)
    const { members, self } = node.catalog.snapshot()
    const peer = t.mock.method(node.stubs, 'peer')
    await call('blog', `/v1/nodes/${members.find(({ id }) => id !== self)?.id}/children`)
    assert.equal(peer.mock.calls[0]?.arguments[1].headers?.['x-serfnode-project'], 'blog')
  })
})
