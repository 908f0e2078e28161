import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connect } from '../../../src/api/client/index.ts'
import { shopListing, withReplica } from '../../cluster/catalog/listings.ts'
import { freePort } from '../../support/free-port.ts'
import { createFakeNode, startServer } from '../server/fake-node.ts'
import { sendRequest } from '../server/http-request.ts'

const unhealthy = withReplica(shopListing(), 'shop/web/2', { health: 'unhealthy' })

test('the client lists and watches replicas, and their changes leave the roles alone', async (context) => {
  const node = createFakeNode()
  await using served = await startServer(node)
  const client = connect({ socketPath: served.socketPath })
  context.after(client.close)
  const roles = (await sendRequest(served, '/v1/services')).text
  assert.deepEqual(await client.replicas({ service: 'db' }), [
    {
      id: 'shop/db/1',
      project: 'shop',
      service: 'db',
      number: 1,
      host: 'h1',
      health: 'ready',
      address: '10.208.8.1',
      addresses: { shop_back: '10.208.8.1' },
      ports: { '5432/tcp': ['5432'] },
      labels: {},
    },
  ])
  const states = client.watch('replicas', { service: 'web' })[Symbol.asyncIterator]()
  assert.equal((await states.next()).value.services[0].ready, 2)
  node.replicas.apply(unhealthy)
  assert.equal((await states.next()).value.services[0].ready, 1)
  assert.equal((await sendRequest(served, '/v1/services')).text, roles)
})

test('the stream begins with all replicas, and then has those that change or go', async (context) => {
  const node = createFakeNode()
  await using served = await startServer(node)
  const client = connect({ socketPath: served.socketPath })
  context.after(client.close)
  const messages = client.stream({ topics: ['replicas'] })[Symbol.asyncIterator]()
  const next = async () => {
    const { complete, replicas, removed } = (await messages.next()).value
    return [complete, replicas.map(({ id }: { id: string }) => id), removed]
  }
  assert.deepEqual(await next(), [true, ['shop/db/1', 'shop/web/1', 'shop/web/2'], []])
  node.replicas.apply({ ...unhealthy, replicas: unhealthy.replicas.slice(1) })
  assert.deepEqual(await next(), [false, ['shop/web/2'], ['shop/db/1']])
})

test("without an address, the client uses a replica's variables", async (context) => {
  const [port, token] = [await freePort(), 'the-token-of-a-replica']
  await using _ = await startServer(createFakeNode(), [
    { address: { host: '127.0.0.1', port }, right: 'read', token },
  ])
  Object.assign(process.env, {
    SERFNODE_API_URL: `http://127.0.0.1:${port}`,
    SERFNODE_API_TOKEN: token,
  })
  const [own, other] = [connect(), connect({ baseUrl: `http://127.0.0.1:${port}` })]
  delete process.env['SERFNODE_API_TOKEN']
  context.after(() => [own, other].map((client) => client.close()))
  assert.equal((await own.replicas()).length, 3)
  await assert.rejects(other.replicas(), { status: 401 })
})
