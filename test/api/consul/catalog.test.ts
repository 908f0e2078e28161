import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createBlockingQueries, jsonAnswer } from '../../../src/api/consul/blocking.ts'
import { DATACENTER } from '../../../src/cluster/catalog/consul/names.ts'
import { createNotifier } from '../../../src/lib/feed.ts'
import { catalogService, shopListing, withReplica } from '../../cluster/catalog/listings.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { sendRequest } from '../server/http-request.ts'
import { serveConsul } from './served.ts'

type Entry = {
  Node: { Node: string }
  Service: { Address: string; Port: number }
  Checks: { Status: string }[]
}

const endpoints = (entries: Entry[]) =>
  entries.map(({ Node, Service }) => `${Node.Node} ${Service.Address}:${Service.Port}`)

const unhealthy = withReplica(shopListing(), 'shop/web/2', { health: 'unhealthy' })

describe("Consul's catalog", () => {
  test('has a service for each role and each port of a Compose service, with labels as tags', async () => {
    await using consul = await serveConsul()
    assert.deepEqual(await consul.get('catalog/services'), {
      web: [],
      'my-role': [],
      'shop-web': ['traefik.enable=true', 'public'],
      'shop-web-9090': ['public', 'traefik.enable=false'],
    })
  })

  test("gives a role its children's labels as tags, and the ports behind its proxy", async () => {
    await using consul = await serveConsul()
    const member = listedMember(1, { tags: { details: '00000001', ports: '' } })
    const instances = async () =>
      (await consul.get('catalog/service/web')).map((each: Record<string, unknown>) => [
        each['ServicePort'],
        each['ServiceTags'],
      ])
    consul.node.catalog.apply([member])
    const addresses = new Map([[member.name, '127.77.0.1']])
    consul.node.api.addresses.nodes = () => addresses
    assert.deepEqual(await instances(), [[0, ['traefik.enable=false']]])
    const known = new Map([[member.name, { labels: { tier: 'front' }, ports: [8080] }]])
    consul.node.api.roleDetails.snapshot = () => known
    assert.deepEqual(await instances(), [[8080, ['tier=front']]])
  })

  test("changes the checks, which Traefik watches, when only an instance's address changes", async () => {
    await using consul = await serveConsul()
    const member = listedMember(1)
    consul.node.catalog.apply([member])
    const before = await consul.get('health/state/any')
    const addresses = new Map([[member.name, '127.77.0.1']])
    consul.node.api.addresses.nodes = () => addresses
    assert.notDeepEqual(await consul.get('health/state/any'), before)
  })

  test('gives each kind of client the addresses that it can reach', async () => {
    await using local = await serveConsul()
    assert.deepEqual(endpoints(await local.get('health/service/shop-web')), [
      'h1 127.76.0.1:80',
      'h2 127.76.0.2:80',
    ])

    const token = 'a-token-of-16-chars'
    await using outside = await serveConsul({ token })
    const headers = { 'x-consul-token': token }
    assert.deepEqual(endpoints(await outside.get('health/service/shop-web', { headers })), [
      'h1 192.168.0.1:8080',
      'h2 192.168.0.2:8080',
    ])

    await using replicas = await serveConsul({ findCaller: (sent) => sent || undefined })
    const asReplicaOf = async (service: string, name: string) =>
      endpoints(await replicas.get(`health/service/${name}?token=${service}`))
    assert.deepEqual(await asReplicaOf('shop/web', 'shop-web'), [
      'h1 10.208.0.1:80',
      'h2 10.208.0.2:80',
    ])
    assert.deepEqual(await asReplicaOf('shop/web', 'shop-db'), [])
    assert.deepEqual(await asReplicaOf('shop/db', 'shop-db'), ['h1 10.208.8.1:5432'])
  })

  test('shows a replica that is not ready, or whose node has failed, as critical', async () => {
    await using consul = await serveConsul()
    consul.node.replicas.apply(unhealthy)
    assert.equal((await consul.get('health/service/shop-web?passing=false')).length, 2)
    assert.deepEqual(endpoints(await consul.get('health/service/shop-web?passing')), [
      'h1 127.76.0.1:80',
    ])
    consul.node.catalog.apply([listedMember(1, { status: 'failed' }), listedMember(2)])
    assert.deepEqual(await consul.get('health/service/shop-web?passing=1'), [])
    const critical: { CheckID: string }[] = await consul.get('health/state/critical')
    assert.deepEqual(
      critical.map(({ CheckID }) => CheckID),
      ['serfHealth', 'service:shop-web-2', 'service:shop-web-2-9090'],
    )
  })

  test('selects by all tags and by the metadata of nodes', async () => {
    await using consul = await serveConsul()
    const count = async (query: string) =>
      (await consul.get(`catalog/service/shop-web?${query}`)).length
    assert.equal(await count('tag=public&tag=traefik.enable%3Dtrue'), 2)
    assert.equal(await count('tag=public&tag=other'), 0)
    assert.equal(await count('node-meta=role:my%20role'), 1)
  })

  test('answers 503, not an empty list, while the node does not know its cluster yet', async () => {
    await using consul = await serveConsul()
    consul.node.api.isCatalogComplete = () => false
    assert.equal((await consul.send('catalog/services')).status, 503)
  })
})

describe('a blocking query', () => {
  const path = 'health/service/shop-web?passing'

  test('is answered when its own result changes, with a greater index', async () => {
    await using consul = await serveConsul()
    const index = await consul.indexOf(path)
    const waiting = consul.send(`${path}&index=${index}&stale`)
    const listing = shopListing()
    consul.node.replicas.apply({
      ...listing,
      services: [...listing.services, catalogService('blog/app')],
    })
    const unchanged = await consul.send(`${path}&index=${index}&wait=50ms`)
    assert.equal(Number(unchanged.headers['x-consul-index']), index)
    consul.node.replicas.apply(unhealthy)
    const { headers, text } = await waiting
    assert.ok(Number(headers['x-consul-index']) > index)
    assert.equal(JSON.parse(text).length, 1)
  })

  test('with the index of another node or agent is answered at once', async () => {
    await using consul = await serveConsul()
    assert.equal((await consul.get(`${path}&index=${Date.now() * 2}`)).length, 2)
  })

  test('waits for a key that does not exist yet', async () => {
    await using consul = await serveConsul()
    const waiting = consul.get(`kv/new?index=${await consul.indexOf('kv/new')}`)
    await consul.send('kv/other', { method: 'PUT', raw: 'x' })
    await consul.send('kv/new', { method: 'PUT', raw: 'here' })
    assert.equal((await waiting)[0].Value, btoa('here'))
  })

  test('is rendered once for a hundred clients, and its index grows although the clock goes back', async () => {
    const source = createNotifier()
    let [value, renderings, clock] = [1, 0, 5_000]
    const awaitAnswer = createBlockingQueries(() => clock)
    const ask = (index: number) =>
      awaitAnswer({
        key: 'a',
        version: () => value,
        render: () => {
          renderings++
          return jsonAnswer(value)
        },
        source,
        index,
        waitMs: 60_000,
        signal: new AbortController().signal,
      })
    const { index } = await ask(0)
    const waiting = Array.from({ length: 100 }, () => ask(index))
    ;[value, clock] = [2, 10]
    source.notify()
    assert.deepEqual(
      new Set((await Promise.all(waiting)).map((answer) => answer.index)),
      new Set([5_001]),
    )
    assert.equal(renderings, 2)
  })
})

describe("Consul's API refuses", () => {
  const refusals: [method: string, path: string, status: number, reason: RegExp, body?: Buffer][] =
    [
      ['PUT', 'session/create', 400, /a session needs consensus/],
      ['PUT', 'txn', 400, /a transaction needs consensus/],
      ['PUT', 'kv/banner?cas=0', 400, /compare-and-swap .* needs consensus/],
      ['DELETE', 'kv/banner?cas=7', 400, /needs consensus/],
      ['PUT', 'kv/banner?acquire=abc', 400, /a lock needs consensus/],
      ['PUT', 'kv/banner?release=abc', 400, /a lock needs consensus/],
      ['PUT', 'kv/banner?flags=42', 400, /flags are not supported/],
      ['PUT', 'kv/banner', 400, /not UTF-8/, Buffer.from([0xff])],
      ['PUT', 'kv/banner', 413, /larger than/, Buffer.alloc(65_537, 'a')],
      ['PUT', 'kv/a%20b', 400, /a key has/],
      ['DELETE', 'kv/', 400, /Missing key/],
      ['PUT', 'agent/service/register', 400, /cannot be registered/],
      [
        'GET',
        'health/service/web?filter=Service.Port==80',
        400,
        /filter expressions are not supported/,
      ],
      ['GET', 'catalog/services?ns=team', 400, /ns is not supported/],
      ['GET', 'catalog/%zz', 400, /percent-encoding/],
      ['GET', 'catalog/services?dc=other', 500, /No path to datacenter/],
      ['GET', 'catalog/services?stale&consistent', 400, /exclude each other/],
      ['GET', 'catalog/services.json', 404, /no such route/],
      ['GET', 'catalog/service/', 400, /Missing name/],
      ['PUT', 'catalog/services', 405, /not allowed/],
      ['GET', 'acl/token/self', 404, /no such route/],
    ]
  for (const [method, path, status, reason, raw] of refusals) {
    test(`${method} ${path} with ${status}, and changes nothing`, async () => {
      await using consul = await serveConsul()
      const response = await consul.send(path, { method, ...(raw && { raw }) })
      assert.equal(response.status, status)
      assert.match(response.text, reason)
      assert.equal((await consul.send('kv/banner?raw')).text, 'Sale')
    })
  }

  test('another version of the API, but not its own datacenter or one consistency mode', async () => {
    await using consul = await serveConsul()
    assert.equal((await sendRequest(consul, '/v2/kv/banner')).status, 404)
    for (const query of [`dc=${DATACENTER}`, 'stale', 'consistent'])
      assert.equal((await consul.send(`kv/banner?${query}`)).status, 200, query)
  })

  test('a write with the right "read", a wrong token, and a web page', async () => {
    await using readOnly = await serveConsul({ right: 'read', hosts: [] })
    assert.equal((await readOnly.send('kv/a', { method: 'PUT', raw: 'x' })).status, 403)
    assert.equal(
      (await readOnly.send('kv/banner', { headers: { origin: 'http://evil.example' } })).status,
      403,
    )
    assert.equal(
      (await readOnly.send('kv/banner', { headers: { host: 'evil.example' } })).status,
      421,
    )
    await using guarded = await serveConsul({ token: 'a-token-of-16-chars' })
    for (const headers of [{ 'x-consul-token': '' }, { 'x-consul-token': 'guess' }])
      assert.equal((await guarded.send('kv/banner', { headers })).status, 403)
    assert.equal(
      (
        await guarded.send('kv/banner', {
          headers: { authorization: 'Bearer a-token-of-16-chars' },
        })
      ).status,
      200,
    )
  })
})
