import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { describe, test } from 'node:test'
import type { GrantedRight } from '../../../src/api/server/rights.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { get, openRequest } from './http-request.ts'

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
  'POST /v1/images/resolve': 'run',
  'POST /v1/hosts/{host}': 'run',
  'GET /v1/alerts': 'read events control peer',
  'GET /v1/jobs': 'read events control peer',
  'GET /v1/load': 'run peer gossip',
  'POST /v1/alerts/test': 'run',
  'POST /v1/jobs/{project}/{service}/run': 'run',
  'POST /v1/rebalance': 'run',
  'POST /v1/volumes/move': 'run',
  'POST /v1/volumes/cancel': 'run',
  'POST /v1/volumes/promote': 'run',
  'POST /v1/volumes/snapshot': 'run',
  'POST /v1/volumes/import': 'run',
  'POST /v1/volumes/accept': 'run',
  'POST /v1/volumes/forget': 'run',
  // Running an arbitrary container amounts to root on the host.
  'POST /v1/projects/{project}/down': 'run',
  'POST /v1/projects/{project}/files': 'run',
  'POST /v1/projects/{project}/place': 'run',
  'POST /v1/projects/{project}/preview': 'run',
  'POST /v1/projects/{project}/replicas': 'run',
  'POST /v1/projects/{project}/reserve': 'run',
  'POST /v1/projects/{project}/rollback': 'run',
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
  '{path}': 'node',
}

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
        const url = path.replace(/\{\w+\}/g, (name) => PATH_PARAMS[name] ?? name)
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

describe('the tunnel to the engine of a host', () => {
  test('is open to the control socket and other nodes, but not to children', async () => {
    const reached: GrantedRight[] = []
    for (const right of RIGHTS) {
      await using served = await startServer(createFakeNode(), [], { right })
      const connectRequest = request({
        socketPath: served.socketPath,
        method: 'CONNECT',
        path: 'h1',
      }).end()
      const [, socket] = await once(connectRequest, 'connect').catch(() => [])
      if (socket) reached.push(right)
      socket?.destroy()
    }
    assert.deepEqual(reached, ['run', 'peer', 'gossip'])
  })
})
