import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { describe, test } from 'node:test'
import type { GrantedRight } from '../../../src/api/server/rights.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { IMAGE_ID, LENT_DIGEST } from './fake-projects.ts'
import { CLUSTER_TOKEN } from './fake-trust.ts'
import { get, getErrorCode, openRequest, sendRequest } from './http-request.ts'

/** The rights that may call each route. A new route fails the test until it is listed here. */
const ALLOWED: Record<string, string> = {
  'GET /healthz': 'read events control peer gossip',
  'GET /metrics': 'read events control peer metrics',
  'GET /readyz': 'read events control peer',
  'GET /v1/bodies/{digest}': 'read events control peer gossip',
  'GET /v1/channels': 'read events control peer',
  'GET /v1/children': 'read events control peer',
  'GET /v1/children/{child}': 'read events control peer',
  'GET /v1/children/{child}/logs': 'read events control peer',
  'GET /v1/events': 'read events control peer',
  'GET /v1/handlers': 'read events control peer',
  'GET /v1/keys': 'read events control peer gossip',
  'GET /v1/keys/ingress': 'read events control peer gossip',
  'GET /v1/leaders': 'read events control peer',
  'GET /v1/logs': 'read events control peer',
  'GET /v1/members': 'read events control peer',
  'GET /v1/names': 'read events control peer',
  'GET /v1/node': 'read events control peer',
  'GET /v1/nodes/{node}/{path}': 'read events control',
  'GET /v1/projects': 'read events control peer',
  'GET /v1/openapi.json': 'read events control peer',
  'GET /v1/replicas': 'read events control peer',
  'GET /v1/listing': 'run peer gossip',
  'GET /v1/details': 'run peer gossip',
  // They include the token of the published API.
  'GET /v1/settings': 'run',
  'POST /v1/settings': 'run',
  'GET /v1/previous-logs': 'run',
  'POST /v1/previous-logs/delete': 'run',
  'GET /v1/services': 'read events control peer',
  'GET /v1/stream': 'read events control peer',
  'POST /v1/children/{child}/restart': 'control',
  'POST /v1/children/{child}/start': 'control',
  'POST /v1/children/{child}/stop': 'control',
  'POST /v1/drain': 'control',
  'POST /v1/undrain': 'control',
  'POST /v1/events': 'events control',
  'POST /v1/keys/rotate': 'control',
  'POST /v1/keys/replace': 'run',
  'POST /v1/keys/rejoin': 'run',
  'POST /v1/keys/secret': 'run peer gossip',
  'POST /v1/lead': 'events control',
  'POST /v1/queries': 'events control',
  'GET /v1/hosts': 'read events control peer',
  'GET /v1/releases': 'read events control peer',
  'GET /v1/moments': 'read events control peer',
  'GET /v1/usage': 'read events control peer',
  'GET /v1/kv': 'read events control peer',
  'POST /v1/kv': 'events control',
  'GET /v1/records/{table}': 'run peer gossip',
  'GET /v1/images/archive': 'run peer gossip',
  'GET /v1/images/logins': 'run peer gossip',
  'POST /v1/images/logins': 'run',
  'POST /v1/images/obtained': 'run',
  'POST /v1/images/fetch': 'run',
  'POST /v1/images/resolve': 'run',
  'POST /v1/hosts/{host}': 'run',
  'GET /v1/alerts': 'read events control peer',
  'GET /v1/jobs': 'read events control peer',
  'GET /v1/load': 'run peer gossip',
  'POST /v1/alerts/test': 'run',
  'POST /v1/jobs/{project}/{service}/run': 'run',
  'GET /v1/risks': 'read events control peer',
  'POST /v1/risks/reported': 'run',
  'POST /v1/rebalance': 'run',
  'POST /v1/volumes/move': 'run',
  'POST /v1/volumes/cancel': 'run',
  'POST /v1/volumes/cancel-conversion': 'run',
  'POST /v1/volumes/convert': 'run',
  'POST /v1/volumes/copy': 'run',
  'POST /v1/volumes/promote': 'run',
  'POST /v1/volumes/snapshot': 'run',
  'POST /v1/volumes/import': 'run',
  'POST /v1/volumes/accept': 'run',
  'GET /v1/volumes/sets': 'run',
  'POST /v1/volumes/snapshot-set': 'run',
  'POST /v1/volumes/import-set': 'run',
  'POST /v1/volumes/lease': 'run',
  'POST /v1/volumes/forget': 'run',
  // Running an arbitrary container amounts to root on the host.
  'POST /v1/projects/{project}/down': 'run',
  'POST /v1/projects/{project}/files': 'run',
  'POST /v1/projects/{project}/place': 'run',
  'POST /v1/projects/{project}/preview': 'run',
  'POST /v1/projects/{project}/replicas': 'run',
  'POST /v1/projects/{project}/reserve': 'run',
  'POST /v1/projects/{project}/rollback': 'run',
  'POST /v1/projects/{project}/revert': 'run',
  'POST /v1/projects/{project}/scale': 'run',
  'POST /v1/projects/{project}/up': 'run',
}

const RIGHTS: readonly GrantedRight[] = [
  'read',
  'events',
  'control',
  'run',
  'peer',
  'gossip',
  'metrics',
]
const PATH_PARAMS: Record<string, string> = {
  '{digest}': 'a'.repeat(43),
  '{child}': 'web',
  '{node}': 'web-2',
  '{project}': 'shop',
  '{service}': 'web',
  '{table}': 'kv',
  '{path}': 'node',
}

const toUrl = (path: string): string =>
  path.replace(/\{\w+\}/g, (name) => PATH_PARAMS[name] ?? name)

type OpenApiDocument = { paths: Record<string, Record<string, unknown>> }

/** All routes that are served: `GET /v1/node`. */
const listRoutes = ({ paths }: OpenApiDocument): string[] =>
  Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  )

describe('route access', () => {
  for (const right of RIGHTS) {
    test(`the right "${right}" allows exactly the listed routes, and refused requests have no effect`, async () => {
      const node = createFakeNode()
      await using served = await startServer(node, [], { right })
      await using described = await startServer(createFakeNode())
      const allowed: string[] = []
      for (const route of listRoutes(await get(described, '/v1/openapi.json'))) {
        const [method = '', path = ''] = route.split(' ')
        const url = toUrl(path)
        const body = { name: 'deploy' }
        const options = {
          method,
          ...(/events$|queries$/.test(path) && method === 'POST' && { body }),
        }
        const response = await openRequest(served, url, options)
        if (response.statusCode !== 403) allowed.push(route)
        // A stream does not end by itself.
        response.destroy()
      }
      const expected = Object.keys(ALLOWED).filter((route) => {
        const rights = ALLOWED[route]?.split(' ') ?? []
        // `run` includes `control`.
        return rights.includes(right) || (right === 'run' && rights.includes('control'))
      })
      assert.deepEqual(allowed.sort(), expected.sort())
      if (right !== 'control' && right !== 'run') assert.deepEqual(node.actions, [])
      if (right === 'read' || right === 'peer' || right === 'gossip') {
        assert.deepEqual([node.emitted, node.receivedQueries], [[], []])
      }
    })
  }
})

describe('forwarding', () => {
  // Among them are the records with passwords, which the other node would give to this one.
  const restricted = Object.entries(ALLOWED)
    .filter(([route, rights]) => route.startsWith('GET /v1/') && !rights.includes('read'))
    .map(([route]) => toUrl(route.slice('GET /v1/'.length)))

  for (const right of ['read', 'events', 'control', 'run'] as const) {
    test(`takes the right "${right}" to no route that needs "run", on this node or another`, async () => {
      const node = createFakeNode()
      node.catalog.apply([listedMember(2), listedMember(161, { name: 'web-1.0000a1' })])
      await using served = await startServer(node, [], { right })
      assert.ok(restricted.includes('records/kv'))
      for (const target of ['web-2', 'web-1.0000a1']) {
        for (const path of restricted) {
          const { status, text } = await sendRequest(served, `/v1/nodes/${target}/${path}`)
          assert.equal(status, 404, path)
          assert.match(text, /cannot be forwarded/)
        }
        await get(served, `/v1/nodes/${target}/kv`)
      }
      assert.deepEqual(node.forwarded, ['web-2.000002 /v1/kv'])
    })
  }
})

describe('a caller with the right', () => {
  test('gets only a login, an image or a table that it names', async () => {
    await using served = await startServer(createFakeNode(), [], { right: 'peer' })
    for (const [path, known, unknown] of [
      ['/v1/images/logins', `?digest=${LENT_DIGEST}`, '?digest=web@sha256:2'],
      ['/v1/images/archive', `?id=${IMAGE_ID}`, `?id=${'b'.repeat(64)}`],
      ['/v1/records', '/kv', '/other'],
    ] as const) {
      await get(served, path + known)
      assert.equal(await getErrorCode(served, path + unknown), '404 no-route')
      assert.equal(await getErrorCode(served, path), '404 no-route')
    }
    assert.equal(await getErrorCode(served, '/v1/images/archive?id=web:latest'), '400 query')
  })

  test('gets only the shared value that it names', async () => {
    const node = createFakeNode()
    await node.api.kv.put('banner2', 'Other')
    await using served = await startServer(node, [], { right: 'read' })
    assert.equal((await get(served, '/v1/kv?key=banner')).items.length, 1)
    assert.equal((await get(served, '/v1/kv?prefix=banner')).items.length, 2)
  })

  test('is told when its token for rejoining is wrong', async () => {
    await using served = await startServer(createFakeNode())
    const rejoin = (token: string) =>
      sendRequest(served, '/v1/keys/rejoin', { method: 'POST', body: { token } })
    assert.equal((await rejoin('SN1-other')).status, 409)
    assert.equal((await rejoin(CLUSTER_TOKEN)).status, 204)
  })
})

describe('the tunnel to the engine of a host', () => {
  const rightsThatReach = async (host: string): Promise<GrantedRight[]> => {
    const reached: GrantedRight[] = []
    for (const right of RIGHTS) {
      await using served = await startServer(createFakeNode(), [], { right })
      const connectRequest = request({
        socketPath: served.socketPath,
        method: 'CONNECT',
        path: host,
      }).end()
      const [, socket] = await once(connectRequest, 'connect').catch(() => [])
      if (socket) reached.push(right)
      socket?.destroy()
    }
    return reached
  }

  test('is open to the control socket and other nodes, but not to children', async () => {
    assert.deepEqual(await rightsThatReach('h1'), ['run', 'peer', 'gossip'])
  })

  test('leads on to another host only from the control socket', async () => {
    assert.deepEqual(await rightsThatReach('h2'), ['run'])
  })
})
