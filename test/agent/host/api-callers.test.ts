import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createApiCallers } from '../../../src/agent/host/projects/api-callers.ts'
import { newApiToken, withApiAccess } from '../../../src/runtime/replicas/api-access.ts'
import type { ObservedReplicas } from '../../../src/runtime/replicas/observed-replicas.ts'
import { serveConsul } from '../../api/consul/served.ts'
import { createFakeNode, startServer } from '../../api/server/fake-node.ts'
import { sendRequest } from '../../api/server/http-request.ts'

const TOKEN = newApiToken()
const WRONG_TOKENS = ['', newApiToken(), TOKEN.slice(1), `${TOKEN}x`]

/** The variables of a container that has opted in, given those of its Compose file. */
const variables = (...Env: string[]) => withApiAccess({ Image: 'web', Env }, TOKEN).Env ?? []

/** One replica of `shop/web`. Without variables it has no container. */
const observed = (Env: string[] | undefined, uses_api = true) =>
  ({
    rollout: { replicas: [{ id: '1', project: 'shop', service: 'web', spec: { uses_api } }] },
    replicas: new Map([['1', { container: Env && { Config: { Env } } }]]),
  }) as unknown as ObservedReplicas

const callersOf = (replicas = observed(variables('MODE=test'))) => {
  const { access, update } = createApiCallers()
  update(replicas)
  return { ...access, update }
}

describe('the token of a replica', () => {
  test('opens the API while its container exists, and no other token does', async () => {
    const { findCaller, update } = callersOf()
    await using served = await startServer(createFakeNode(), [], { right: 'read', findCaller })
    const statusWith = async (token: string) =>
      (await sendRequest(served, '/healthz', { headers: { authorization: `Bearer ${token}` } }))
        .status
    assert.equal(await statusWith(TOKEN), 200)
    for (const token of WRONG_TOKENS) assert.equal(await statusWith(token), 401)
    assert.equal((await sendRequest(served, '/healthz')).status, 401)
    update(observed(undefined))
    assert.equal(await statusWith(TOKEN), 401)
  })

  test("opens Consul's API in each of its three places, and no other token does", async () => {
    await using consul = await serveConsul({ findCaller: callersOf().findCaller })
    for (const token of [TOKEN, ...WRONG_TOKENS]) {
      const responses = [
        await consul.send('kv/banner', { headers: { 'x-consul-token': token } }),
        await consul.send('kv/banner', { headers: { authorization: `Bearer ${token}` } }),
        await consul.send(`kv/banner?token=${token}`),
      ]
      for (const { status } of responses) assert.equal(status, token === TOKEN ? 200 : 403)
    }
  })

  test('allows no more than the right of the listener', async () => {
    await using consul = await serveConsul({ right: 'read', findCaller: callersOf().findCaller })
    for (const [method, status] of Object.entries({ PUT: 403, DELETE: 403, POST: 405 }))
      assert.equal((await consul.send(`kv/banner?token=${TOKEN}`, { method })).status, status)
    assert.equal((await consul.send(`kv/banner?raw&token=${TOKEN}`)).text, 'Sale')
    await using writable = await serveConsul({ findCaller: callersOf().findCaller })
    await writable.send(`kv/banner?token=${TOKEN}`, { method: 'DELETE' })
    assert.deepEqual(writable.node.api.kv.list(), [])
  })

  test('counts only if its service has opted in, and never if it is empty', () => {
    assert.equal(callersOf(observed(variables(), false)).findCaller(TOKEN), undefined)
    assert.equal(callersOf(observed(['SERFNODE_API_TOKEN='])).findCaller(''), undefined)
  })

  test('cannot be chosen by the Compose file', () => {
    const { findCaller } = callersOf(observed(variables('SERFNODE_API_TOKEN=chosen')))
    assert.deepEqual(['chosen', TOKEN].map(findCaller), [undefined, 'shop/web'])
  })

  test('is not sent to another Consul, and does not replace the token for one', () => {
    const forConsul = (own: string) =>
      variables(own).filter((each) => each.startsWith('CONSUL_HTTP_TOKEN='))
    assert.deepEqual(forConsul('MODE=test'), [`CONSUL_HTTP_TOKEN=${TOKEN}`])
    assert.deepEqual(forConsul('CONSUL_HTTP_ADDR=consul:8500'), [])
    assert.deepEqual(forConsul('CONSUL_HTTP_TOKEN=own'), ['CONSUL_HTTP_TOKEN=own'])
  })
})

test('the port for replicas stays closed until one has opted in', async () => {
  const { when, update } = callersOf(observed(variables(), false))
  assert.equal(await Promise.race([when, 'closed']), 'closed')
  update(observed(variables()))
  assert.equal(await Promise.race([when, 'closed']), undefined)
})
