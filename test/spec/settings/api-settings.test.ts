import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const TOKEN = 'a-token-of-many-letters'
const files = { '/run/token': `${TOKEN}\n`, '/run/short': 'short', '/run/two': `${TOKEN} ${TOKEN}` }
const PUBLISHED = { SERFNODE_API_PUBLISH: '7381', SERFNODE_API_TOKEN_FILE: '/run/token' }
const WEB = 'children: {web: {image: a, ports: [7380]}}'

describe('the settings of the HTTP API', () => {
  test('by default children may read, send events and send queries on port 7380', async () => {
    const api = async (text: string, env = {}) => (await load(text, { env, files })).settings.api
    assert.deepEqual(await api(''), { right: 'events', port: 7380, hosts: [] })
    assert.deepEqual(await api('serfnode: {api: read, api_port: 80}'), {
      right: 'read',
      port: 80,
      hosts: [],
    })
    assert.deepEqual(await api('serfnode: {api: off}'), { hosts: [] })
    assert.deepEqual(await api('serfnode: {api: off}', { SERFNODE_API: 'control' }), {
      right: 'control',
      port: 7380,
      hosts: [],
    })
    assert.deepEqual((await api('serfnode: {api_hosts: "a.example, b_1"}')).hosts, [
      'a.example',
      'b_1',
    ])
  })

  for (const [address, host, port] of [
    ['7381', '0.0.0.0', 7381],
    ['10.0.0.1:80', '10.0.0.1', 80],
    ['[::1]:7381', '::1', 7381],
  ] as const) {
    test(`the API is published at ${address} with the token from the file`, async () => {
      const env = { ...PUBLISHED, SERFNODE_API_PUBLISH: address }
      const { publish } = (await load('', { env, files })).settings.api
      assert.deepEqual(publish, { host, port, token: TOKEN })
    })
  }

  test("Consul's API is published with the token, and ours stays unpublished", async () => {
    const env = {
      SERFNODE_CONSUL: 'on',
      SERFNODE_CONSUL_PUBLISH: '8501',
      SERFNODE_API_TOKEN_FILE: '/run/token',
    }
    const { consul, publish } = (await load('', { env, files })).settings.api
    assert.deepEqual([consul?.publish?.token, publish], [TOKEN, undefined])
  })

  test('a child that uses the API port keeps it, with a warning', async () => {
    const { settings, warnings } = await load(WEB)
    assert.deepEqual(settings.api, { right: 'events', hosts: [] })
    assert.deepEqual(warnings, [
      'environment: child "web" has port 7380, the port of the HTTP API, so children cannot use the API; choose another SERFNODE_API_PORT',
    ])
    const other = await load(`${WEB}\nserfnode: {api_port: 7400}`)
    assert.deepEqual([other.settings.api.port, other.warnings], [7400, []])
    const udp = await load('children: {web: {image: a, ports: [7380/udp]}}')
    assert.equal(udp.settings.api.port, 7380)
    assert.deepEqual((await load(`${WEB}\nserfnode: {api: off}`)).warnings, [])
  })

  const INVALID: [Record<string, string>, RegExp][] = [
    [
      { SERFNODE_API_PUBLISH: '7381' },
      /SERFNODE_API_PUBLISH needs a token: set SERFNODE_API_TOKEN_FILE/,
    ],
    [{ ...PUBLISHED, SERFNODE_API_TOKEN_FILE: '/nowhere' }, /cannot read \/nowhere: no such file/],
    [{ ...PUBLISHED, SERFNODE_API_TOKEN_FILE: '/run/short' }, /16 characters or more/],
    [{ ...PUBLISHED, SERFNODE_API_TOKEN_FILE: '/run/two' }, /one word/],
    [{ ...PUBLISHED, SERFNODE_API: 'off' }, /although SERFNODE_API is off/],
    [
      { ...PUBLISHED, SERFNODE_API_PUBLISH: '7380' },
      /SERFNODE_API_PUBLISH and SERFNODE_API_PORT are both 7380/,
    ],
    [{ SERFNODE_API_PORT: '7946' }, /SERFNODE_API_PORT and SERF_PORT are both 7946/],
    [{ SERFNODE_API_PORT: '7373' }, /SERFNODE_API_PORT and RPC_PORT are both 7373/],
    [{ SERFNODE_API: 'write' }, /expected events, read, control or off/],
    [{ SERFNODE_API_PUBLISH: 'node1:7381' }, /a port or address:port/],
    [{ SERFNODE_API_HOSTS: 'a b/c' }, /host names for the API/],
  ]
  for (const [env, message] of INVALID) {
    test(`rejects ${Object.entries(env).join(' ')}`, async () => {
      const [problem = ''] = await loadProblems('', { env, files })
      assert.match(problem, message)
      assert.ok(!problem.includes(TOKEN))
    })
  }

  test('a child on the published port is an error, and an unused token file a warning', async () => {
    const text = 'children: {web: {image: a, expose: [7381]}}'
    const [problem = ''] = await loadProblems(text, { env: PUBLISHED, files })
    assert.match(problem, /SERFNODE_API_PUBLISH: child "web" has port 7381/)
    const env = { SERFNODE_API_TOKEN_FILE: '/run/token' }
    const { warnings } = await load('', { env, files })
    assert.match(warnings[0] ?? '', /has no effect without SERFNODE_API_PUBLISH/)
  })
})
