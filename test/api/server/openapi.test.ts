import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { get, sendRequest, type TestRequest } from './http-request.ts'

type Operation = {
  operationId: string
  responses: Record<string, { content?: Record<string, { schema: object }> }>
  requestBody?: { content: Record<string, { schema: object }> }
  parameters: { name: string; in: string; schema: { pattern?: string } }[]
}

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/

const createPopulatedNode = () => {
  const node = createFakeNode()
  node.bodies.set('d'.repeat(43), Buffer.from('"bytes"'))
  const members = [{ id: 'a.1', name: 'a', role: 'r', addr: '10.0.0.1', status: 'alive' as const }]
  node.addEvent()
  node.addEvent({ type: 'member-join', members, more_members: 3 })
  const handled = [{ handler: 'x.sh', outcome: 'failed' as const, ms: 1.5, error: 'exit 1' }]
  node.addEvent({ payload_bytes: 7, payload_digest: 'd'.repeat(43) })
  node.addEvent({ type: 'query', payload_base64: '/w==', origin: 'web-1', via: 'http', handled })
  node.stubs.answers = async function* () {
    yield { type: 'answer', id: 'a.1', name: 'a', payload: Buffer.from('3') }
    yield { type: 'answer', id: 'b.1', name: 'b', payload: Buffer.from([0xff]) }
    yield { type: 'end', answered: 2, none: 1, silent: [{ id: 'c.1', name: 'c' }] }
  }
  return node
}

const loadDocument = async (server: { socketPath: string }) => {
  const document = await get(server, '/v1/openapi.json')
  const ajv = new Ajv2020({ strict: false, formats: { 'date-time': TIME } })
  ajv.addSchema(document, 'api')
  const check = (pointer: string[], value: unknown): void => {
    const path = pointer.map((part) => part.replaceAll('~', '~0').replaceAll('/', '~1')).join('/')
    const validate = ajv.compile({ $ref: `api#/${path}` })
    assert.ok(validate(value), `${path}: ${ajv.errorsText(validate.errors)}`)
  }
  return { paths: document.paths as Record<string, Record<string, Operation>>, check, document }
}

/** Sample requests for each operation, with the expected status and media type. */
const CASES: Record<
  string,
  { path: string; request?: TestRequest; status?: number; type?: string }[]
> = {
  get_members: [{ path: '/v1/members' }],
  get_services: [{ path: '/v1/services' }, { path: '/v1/services?role=my%20role' }],
  get_replicas: [{ path: '/v1/replicas' }, { path: '/v1/replicas?project=shop&service=db' }],
  get_listing: [{ path: '/v1/listing' }],
  get_details: [{ path: '/v1/details' }],
  get_settings: [{ path: '/v1/settings' }],
  post_settings: [
    { path: '/v1/settings', status: 204, request: { body: { settings: { consul: 'on' } } } },
  ],
  get_names: [{ path: '/v1/names' }],
  get_leaders: [{ path: '/v1/leaders' }],
  post_drain: [{ path: '/v1/drain', status: 204 }],
  post_undrain: [{ path: '/v1/undrain', status: 204 }],
  post_lead: [{ path: '/v1/lead' }],
  get_node: [{ path: '/v1/node' }],
  get_children: [{ path: '/v1/children' }],
  get_children_child: [
    { path: '/v1/children/db' },
    { path: '/v1/children/nobody', status: 404, type: 'application/problem+json' },
  ],
  get_children_child_logs: [
    { path: '/v1/children/db/logs', type: 'application/x-ndjson' },
    {
      path: '/v1/children/db/logs',
      type: 'text/plain',
      request: { headers: { accept: 'text/plain' } },
    },
  ],
  post_children_child_restart: [{ path: '/v1/children/db/restart', status: 204 }],
  post_children_child_stop: [{ path: '/v1/children/db/stop', status: 204 }],
  post_children_child_start: [{ path: '/v1/children/db/start', status: 204 }],
  get_events: [{ path: '/v1/events' }, { path: '/v1/events?since=1&limit=1' }],
  post_events: [{ path: '/v1/events', status: 202, request: { body: { name: 'deploy' } } }],
  post_queries: [
    { path: '/v1/queries', request: { body: { name: 'load', filter: { role: 'web' } } } },
    {
      path: '/v1/queries',
      type: 'application/x-ndjson',
      request: { body: { name: 'load' }, headers: { accept: 'application/x-ndjson' } },
    },
  ],
  get_projects: [{ path: '/v1/projects' }],
  post_projects_project_up: [
    {
      path: '/v1/projects/shop/up',
      type: 'application/x-ndjson',
      request: { body: { services: {} } },
    },
  ],
  post_projects_project_scale: [
    {
      path: '/v1/projects/shop/scale',
      type: 'application/x-ndjson',
      request: { body: { replicas: { web: 2 } } },
    },
  ],
  post_projects_project_preview: [
    { path: '/v1/projects/shop/preview', request: { body: { services: {} } } },
  ],
  post_projects_project_down: [{ path: '/v1/projects/shop/down', type: 'application/x-ndjson' }],
  post_projects_project_place: [
    { path: '/v1/projects/shop/place', request: { body: { service: 'web', spec: {} } } },
  ],
  post_projects_project_reserve: [
    {
      path: '/v1/projects/shop/reserve',
      request: { body: { service: 'web', spec: {}, name: 'shop-web-run-1' } },
    },
  ],
  post_projects_project_replicas: [
    {
      path: '/v1/projects/shop/replicas',
      request: { body: { action: 'stop', replicas: [{ service: 'web', number: 1 }] } },
      status: 204,
    },
  ],
  post_projects_project_files: [
    {
      path: '/v1/projects/shop/files',
      request: { body: { service: 'web', files: [{ path: '/run/secrets/key', content: 'aw==' }] } },
    },
  ],
  post_projects_project_rollback: [
    {
      path: '/v1/projects/shop/rollback',
      type: 'application/x-ndjson',
      request: { body: { service: 'web' } },
    },
  ],
  get_releases: [{ path: '/v1/releases?project=shop' }],
  post_images_resolve: [{ path: '/v1/images/resolve', request: { body: { names: ['web'] } } }],
  post_images_logins: [
    {
      path: '/v1/images/logins',
      status: 204,
      request: { body: { logins: [{ digest: 'web@sha256:1', login: { identitytoken: 't' } }] } },
    },
  ],
  get_images_logins: [{ path: '/v1/images/logins?digest=web@sha256:1' }],
  get_images_archive: [
    { path: `/v1/images/archive?id=${'a'.repeat(64)}&omit=1`, type: 'application/octet-stream' },
  ],
  get_moments: [{ path: '/v1/moments' }],
  get_usage: [{ path: '/v1/usage' }, { path: '/v1/usage?only=machine' }],
  get_hosts: [{ path: '/v1/hosts' }],
  post_hosts_host: [{ path: '/v1/hosts/h1', status: 204, request: { body: { drained: true } } }],
  post_volumes_forget: [
    { path: '/v1/volumes/forget', status: 204, request: { body: { volumes: [] } } },
  ],
  post_rebalance: [{ path: '/v1/rebalance', status: 204 }],
  get_alerts: [{ path: '/v1/alerts' }],
  post_alerts_test: [{ path: '/v1/alerts/test' }],
  get_jobs: [{ path: '/v1/jobs' }],
  post_jobs_project_service_run: [{ path: '/v1/jobs/shop/backup/run' }],
  get_load: [{ path: '/v1/load' }],
  post_volumes_move: [{ path: '/v1/volumes/move', request: { body: { service: 'shop/db' } } }],
  post_volumes_cancel: [
    { path: '/v1/volumes/cancel', request: { body: { id: '20270115-020011-ab12' } } },
  ],
  post_volumes_promote: [
    { path: '/v1/volumes/promote', request: { body: { id: '20270115-020011-ab12' } } },
  ],
  post_volumes_snapshot: [{ path: '/v1/volumes/snapshot', request: { body: { volume: 'data' } } }],
  post_volumes_import: [
    {
      path: '/v1/volumes/import',
      request: { body: { volume: 'data', id: '20270115-020011-ab12' } },
    },
  ],
  post_volumes_accept: [{ path: '/v1/volumes/accept', request: { body: { volume: 'data' } } }],
  get_kv: [{ path: '/v1/kv' }],
  post_kv: [{ path: '/v1/kv', status: 204, request: { body: { key: 'a', value: null } } }],
  get_records_table: [{ path: '/v1/records/kv' }],
  get_handlers: [{ path: '/v1/handlers' }],
  get_channels: [{ path: '/v1/channels' }],
  get_logs: [{ path: '/v1/logs', type: 'application/x-ndjson' }],
  get_bodies_digest: [{ path: `/v1/bodies/${'d'.repeat(43)}`, type: 'application/octet-stream' }],
  get_nodes_node_path: [{ path: '/v1/nodes/web-1/handlers' }],
  get_keys: [{ path: '/v1/keys' }],
  post_keys_rotate: [{ path: '/v1/keys/rotate' }],
  post_keys_replace: [{ path: '/v1/keys/replace', request: { body: { exclude: ['h3'] } } }],
  post_keys_rejoin: [{ path: '/v1/keys/rejoin', status: 204, request: { body: { token: 'SN1' } } }],
  post_keys_secret: [
    { path: '/v1/keys/secret', request: { body: { cluster: '0123456789abcdef', member: 'a.1' } } },
  ],
  get_healthz: [{ path: '/healthz' }],
  get_readyz: [{ path: '/readyz' }],
  get_metrics: [{ path: '/metrics', type: 'text/plain' }],
  get_openapi_json: [{ path: '/v1/openapi.json' }],
}

describe('the OpenAPI document', () => {
  test('is version 3.1, and every operation except the stream has a test case', async () => {
    await using served = await startServer(createPopulatedNode())
    const { paths, document } = await loadDocument(served)
    assert.equal(document.openapi, '3.1.0')
    // The URL is relative because the port is configurable.
    assert.deepEqual(document.servers, [{ url: '/' }])
    const names = Object.values(paths).flatMap((path) =>
      Object.values(path).map(({ operationId }) => operationId),
    )
    assert.deepEqual(names.sort(), [...Object.keys(CASES), 'get_stream'].sort())
  })

  test('matches the real requests and responses', async () => {
    await using served = await startServer(createPopulatedNode())
    const { paths, check } = await loadDocument(served)
    for (const [path, methods] of Object.entries(paths)) {
      for (const [method, operation] of Object.entries(methods)) {
        for (const testCase of CASES[operation.operationId] ?? []) {
          const { status = 200, type = 'application/json', request = {} } = testCase
          const actual = await sendRequest(served, testCase.path, {
            method: method.toUpperCase(),
            ...request,
          })
          assert.equal(actual.status, status, `${method} ${testCase.path}: ${actual.text}`)
          const response = operation.responses[status]
          assert.ok(response, `${path}: ${status} is not described`)
          const responsePointer = [
            'paths',
            path,
            method,
            'responses',
            `${status}`,
            'content',
            type,
            'schema',
          ]
          if (request.body !== undefined) {
            const requestPointer = [
              'paths',
              path,
              method,
              'requestBody',
              'content',
              'application/json',
              'schema',
            ]
            check(requestPointer, request.body)
          }
          if (status === 202 || status === 204) {
            assert.equal(actual.text, '')
            continue
          }
          assert.equal(actual.headers['content-type']?.split(';')[0], type)
          if (type === 'text/plain') check(responsePointer, actual.text)
          else if (type === 'application/x-ndjson') {
            const lines = actual.text.trimEnd().split('\n')
            assert.ok(lines.length > 0)
            for (const line of lines) check(responsePointer, JSON.parse(line))
          } else check(responsePointer, JSON.parse(actual.text))
        }
      }
    }
  })

  test('documents 304 for exactly the operations that have an ETag', async () => {
    await using served = await startServer(createPopulatedNode())
    const { paths } = await loadDocument(served)
    for (const [path, { get: operation }] of Object.entries(paths)) {
      if (!operation || path === '/v1/stream' || path.includes('{')) continue
      const { etag } = (await sendRequest(served, path)).headers
      assert.equal(etag !== undefined, operation.responses[304] !== undefined, path)
      if (etag === undefined) continue
      const again = await sendRequest(served, path, { headers: { 'if-none-match': etag } })
      assert.deepEqual([again.status, again.text], [304, ''], path)
    }
  })

  test('matches a log stream that fails midway', async () => {
    const node = createPopulatedNode()
    node.stubs.lines = async function* () {
      yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line: 'hello' }
      throw new DockerError('timeout', 'no answer')
    }
    await using served = await startServer(node)
    const { check } = await loadDocument(served)
    const { text } = await sendRequest(served, '/v1/children/db/logs')
    const lines = text.trimEnd().split('\n')
    assert.equal(lines.length, 2)
    for (const line of lines) check(['components', 'schemas', 'LogLine'], JSON.parse(line))
  })

  test('matches a joining node with a waiting child and a stale catalog', async () => {
    const node = createPopulatedNode()
    await using served = await startServer(node)
    const { check } = await loadDocument(served)
    node.catalog.markStale()
    const { service_ip: _, children, ...rest } = node.api.node.status()
    const waiting = { ...children[0]!, state: 'waiting' as const, waiting_for: ['role db'] }
    node.updateStatus({ ...rest, phase: 'joining', children: [waiting] })
    await eventually(async () => {
      const schema = (name: string) => ['components', 'schemas', name]
      check(schema('Node'), await get(served, '/v1/node'))
      check(schema('Members'), await get(served, '/v1/members'))
      const ready = await sendRequest(served, '/readyz')
      assert.equal(ready.status, 503)
      check(schema('Problem'), JSON.parse(ready.text))
      assert.match(ready.text, /the node is joining; not running: web/)
    })
  })
})
