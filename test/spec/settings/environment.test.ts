import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { loadSettings } from '../../../src/spec/node-file/load-settings.ts'
import { ConfigError } from '../../../src/spec/yaml/config-error.ts'
import { load, loadProblems } from '../load.ts'

const TOKEN = 'SN1-0a1b2c3d-Zm9vYmFyYmF6cXV4Zm9vYmFyYmF6cXV4Zm9vYmFyYmE-5f3a'

const invalid: Record<string, [Record<string, string>, ...string[]]> = {
  'a port that is not a number': [
    { SERF_PORT: 'http' },
    'environment: SERF_PORT: found "http", expected a port from 1 to 65535',
  ],
  'SERF_IP and IP that differ': [
    { SERF_IP: '10.0.0.1', IP: '10.0.0.2' },
    'environment: SERF_IP and IP differ; set only one of them',
  ],
  'a loopback address': [
    { SERVICE_IP: '127.0.0.1' },
    'environment: SERVICE_IP: found "127.0.0.1", expected an IP address that other nodes can reach',
  ],
  'one port for gossip and RPC': [
    { RPC_PORT: '7946' },
    'environment: SERF_PORT and RPC_PORT are both 7946; change one of them',
  ],
  'a misspelled variable': [
    { SERFNODE_TOKN: TOKEN },
    'environment: unknown variable SERFNODE_TOKN; did you mean "SERFNODE_TOKEN"?',
  ],
  'a 2015 name with the new prefix': [
    { SERFNODE_ROLE: 'web' },
    'environment: unknown variable SERFNODE_ROLE; did you mean "ROLE"?',
  ],
  'an unknown variable': [
    { SERFNODE_FOO: '' },
    'environment: unknown variable SERFNODE_FOO; see "serfnode help environment" for all of them',
  ],
  'one port for gossip and the peer channel': [
    { SERFNODE_PEER_PORT: '7946' },
    'environment: SERF_PORT and SERFNODE_PEER_PORT are both 7946; change one of them',
  ],
  'an invalid SERFNODE_REACH': [
    { SERFNODE_REACH: 'host' },
    'environment: SERFNODE_REACH: found "host", expected engine or hosts; did you mean "hosts"?',
  ],
  'an invalid DOCKER_NAME': [
    { DOCKER_NAME: 'a b' },
    "environment: DOCKER_NAME: found \"a b\", expected the name of a child: letters, digits, '_', '.' and '-'",
  ],
  'an invalid PEER': [
    { PEER: 'rabbit:x' },
    'environment: PEER: found "rabbit:x", expected host, host:port or a token SN1-..., several separated by commas or spaces',
  ],
  'a URL as PEER': [
    { PEER: 'http://rabbit' },
    'environment: PEER: found "http://rabbit", expected host, host:port or a token SN1-..., several separated by commas or spaces; leave out the "scheme://"',
  ],
  'a NODE_NAME that is too long': [
    { NODE_NAME: 'n'.repeat(64) },
    `environment: NODE_NAME: found "${'n'.repeat(60)}...", expected up to 63 letters, digits, '_', '.' or '-', beginning and ending with a letter or digit, not localhost`,
  ],
  'a role that is too long': [
    { ROLE: 'ä'.repeat(33) },
    `environment: ROLE: found "${'ä'.repeat(33)}", expected the name of a role: 64 ASCII characters at most, without / and \\, not localhost`,
  ],
  'invalid YAML in a variable': [
    { APP_PORTS: '[80' },
    'environment: APP_PORTS: found [ that is not closed',
  ],
  'an invalid item in a variable': [
    { APP_VOLUMES: '["data"]' },
    'environment: APP_VOLUMES[0]: found "data", expected a volume such as "data:/var/lib/data", "/host/path:/path:ro" or "/path"; the path in the child must be absolute',
  ],
  'a TCP address as DOCKER_SOCKET': [
    { DOCKER_SOCKET: 'tcp://10.0.0.1:2375' },
    'environment: DOCKER_SOCKET: found "tcp://10.0.0.1:2375", expected the absolute path of Docker\'s socket; only a unix socket is supported',
  ],
  'both a token and a token file': [
    { SERFNODE_TOKEN: TOKEN, SERFNODE_TOKEN_FILE: '/run/secrets/token' },
    'environment: SERFNODE_TOKEN and SERFNODE_TOKEN_FILE are both set; keep one',
  ],
  'a missing token file': [
    { SERFNODE_TOKEN_FILE: '/run/secrets/token' },
    'environment: SERFNODE_TOKEN_FILE: cannot read /run/secrets/token: no such file',
  ],
}

describe('an invalid environment', () => {
  test('gets no hints about YAML typos', async () => {
    const [line] = await loadProblems('', { env: { SERF_PORT: '-x' } })
    assert.equal(line, 'environment: SERF_PORT: found "-x", expected a port from 1 to 65535')
  })

  for (const [what, [env, ...lines]] of Object.entries(invalid)) {
    test(`${what} is rejected with the name of the variable`, async () => {
      assert.deepEqual(await loadProblems('', { env }), lines)
    })
  }

  const secret = 'Zm9vYmFyYmF6cXV4Zm9vYmFyYmF6cXV4Zm9vYmFyYmE'
  const leaks: [string, Record<string, string>][] = [
    ['a broken token', { SERFNODE_TOKEN: secret }],
    ['a token with a space', { SERFNODE_TOKEN: `SN1-0a1b ${secret}` }],
    ['a token in lower case as PEER', { PEER: `sn1-${secret}` }],
    ['a token without its prefix as PEER', { PEER: `10.0.0.1,:${secret}` }],
    [
      'a token split in two as PEER',
      { PEER: `SN1-0a1b-${secret.slice(0, 9)} :${secret.slice(9)}` },
    ],
    ['a token instead of a token file', { SERFNODE_TOKEN_FILE: TOKEN }],
    ['a token as role', { ROLE: `${TOKEN} and much more than sixty-four bytes` }],
    ['a token as name', { NODE_NAME: TOKEN.repeat(2) }],
    ['a token in the path of its file', { SERFNODE_TOKEN_FILE: `/run/${TOKEN}` }],
    ['a token as an alias', { APP_PORTS: `[*${TOKEN}]` }],
    ['a file with a broken token', { SERFNODE_TOKEN_FILE: '/broken' }],
  ]
  for (const [what, env] of leaks) {
    test(`${what} is rejected without revealing any of it`, async () => {
      const lines = await loadProblems('', { env, files: { '/broken': `SN-${secret}\n` } })
      assert.match(lines[0]!, /^environment: /)
      for (let start = 0; start + 6 <= secret.length; start++) {
        assert.ok(!lines.join().includes(secret.slice(start, start + 6)), lines.join('\n'))
      }
    })
  }
})

test('a token in the key of a map is not shown', async () => {
  const lines = await loadProblems(
    `children: {${TOKEN}: {image: a, imge: 1}, ${TOKEN}x: {image: 1}}`,
  )
  assert.ok(lines.length > 0 && !lines.join().includes('Zm9v'), lines.join('\n'))
})

describe('merging', () => {
  test('a variable overrides the file, which overrides the default', async () => {
    const text = 'serfnode: {role: web, serf_port: 8000, cluster: blue}'
    const { settings } = await load(text, { env: { ROLE: 'app', SERF_PORT: ' 9000 ' } })
    assert.equal(settings.role, 'app')
    assert.equal(settings.serf_port, 9000)
    assert.equal(settings.cluster, 'blue')
    assert.equal(settings.rpc_port, 7373)
  })

  test('an empty variable counts as unset', async () => {
    const { settings } = await load('serfnode: {role: web}', { env: { ROLE: '', PEER: ' ' } })
    assert.equal(settings.role, 'web')
    assert.deepEqual(settings.peers, [])
  })

  test('without variables or a file, the defaults of 2015 apply', async () => {
    const readFile = () => Promise.reject(new Error('nothing is read'))
    const { settings, warnings } = await loadSettings({
      env: { PATH: '/bin', HOME: '/' },
      readFile,
    })
    assert.deepEqual(settings, {
      role: 'no_role',
      cluster: 'default',
      peers: [],
      insecure: false,
      serf_port: 7946,
      rpc_port: 7373,
      peer_port: 7947,
      forwarder_port: 7840,
      names_port: 7841,
      given_ports: [],
      service_port: 0,
      api: { hosts: [], right: 'events', port: 7380 },
      docker_sockets: [
        '/var/run/docker.sock',
        '/run/docker.sock',
        '/host/run/docker.sock',
        '/host/var/run/docker.sock',
      ],
      host: false,
      host_prefix: '/host',
      drain: 1000,
      dns: true,
      reconnect_timeout: 86_400_000,
      log_level: 'info',
      children: [],
      handlers: [],
    })
    assert.deepEqual(warnings, [])
  })

  test('an empty file, empty sections and a file of comments are valid', async () => {
    for (const text of [
      '',
      '\n',
      '# nothing\n',
      '---\n',
      'serfnode:\nchildren:\n',
      'children: []',
    ]) {
      const { settings } = await load(text)
      assert.deepEqual(settings.children, [], text)
    }
  })

  test('IP is an alias of SERF_IP, as used by the playbook of 2015', async () => {
    const { settings } = await load('', { env: { IP: '10.0.0.1', SERF_IP: '10.0.0.1' } })
    assert.equal(settings.serf_ip, '10.0.0.1')
    assert.equal((await load('', { env: { IP: 'fd00::1' } })).settings.serf_ip, 'fd00::1')
  })

  test('PEER accepts several addresses, names and tokens, and drops duplicates', async () => {
    const PEER = `10.0.0.1:7947, rabbit my_node.1:99 [fd00::1]:5 fd00::2\n${TOKEN},rabbit:7946`
    const { settings } = await load('serfnode: {peer: other}', { env: { PEER } })
    assert.deepEqual(settings.peers, [
      { type: 'address', host: '10.0.0.1', port: 7947 },
      { type: 'address', host: 'rabbit', port: 7946 },
      { type: 'address', host: 'my_node.1', port: 99 },
      { type: 'address', host: 'fd00::1', port: 5 },
      { type: 'address', host: 'fd00::2', port: 7946 },
      { type: 'token', token: TOKEN },
    ])
  })

  test('the peer key of the file may be a list', async () => {
    const { settings } = await load('serfnode: {peer: [a, "b:1 c"]}')
    assert.deepEqual(
      settings.peers.map((peer) => (peer.type === 'address' ? `${peer.host}:${peer.port}` : peer)),
      ['a:7946', 'b:1', 'c:7946'],
    )
  })

  test('a role may contain spaces, with a warning that it is not a host name', async () => {
    const { settings, warnings } = await load('serfnode: {role: my web}')
    assert.equal(settings.role, 'my web')
    const message =
      'role "my web" is not a valid host name: other nodes find it only in the files in /serfnode'
    assert.deepEqual(warnings, [`/app/serfnode.yml: ${message}`])
  })

  test('the token comes from SERFNODE_TOKEN or SERFNODE_TOKEN_FILE', async () => {
    const files = { '/run/secrets/token': `${TOKEN}\n` }
    const fromFile = await load('', { env: { SERFNODE_TOKEN_FILE: '/run/secrets/token' }, files })
    assert.equal(fromFile.settings.token, TOKEN)
    const env = { SERFNODE_TOKEN: TOKEN, SERFNODE_INSECURE: '1' }
    const { settings, warnings } = await load('', { env })
    assert.equal(settings.token, TOKEN)
    assert.equal(settings.insecure, true)
    assert.deepEqual(warnings, [
      'environment: SERFNODE_INSECURE: gossip is not encrypted although a token is set',
    ])
  })

  test('DOCKER_SOCKET is looked for at its path and under HOST_PREFIX', async () => {
    const env = { DOCKER_SOCKET: 'unix:///x/docker.sock', HOST_PREFIX: '/root/' }
    const { settings } = await load('', { env })
    assert.deepEqual(settings.docker_sockets, ['/x/docker.sock', '/root/x/docker.sock'])
  })

  test('DOCKER_BINARY from 2015 is ignored with a warning', async () => {
    const { warnings } = await load('', { env: { DOCKER_BINARY: '/usr/bin/docker' } })
    assert.match(warnings.join(), /DOCKER_BINARY: has no effect/)
  })

  test('APP_ variables apply to every child and replace the node-wide keys of the file', async () => {
    const text = `
serfnode:
  ports: [1]
  volumes: ['old:/old']
children:
  data: {image: a}
  web: {image: b, volumes: ['mine:/shared', 'mine:/mine'], ports: [80]}`
    const env = {
      APP_PORTS: '["8080:80", 443]',
      APP_VOLUMES: '["all:/shared"]',
      APP_VOLUMES_FROM: 'data',
    }
    const { settings } = await load(text, { env })
    const [data, web] = settings.children
    assert.deepEqual(data?.volumes_from, [])
    assert.deepEqual(web?.volumes_from, ['data'])
    assert.deepEqual(
      web?.volumes.map(({ source, target }) => `${source}:${target}`),
      ['mine:/mine', 'all:/shared'],
    )
    const added = [
      { container: 80, protocol: 'tcp', host: 8080 },
      { container: 443, protocol: 'tcp' },
    ]
    assert.deepEqual(data?.ports, added)
    assert.deepEqual(web?.ports, [{ container: 80, protocol: 'tcp' }, ...added])
  })

  test('an unexpected file system error also becomes a ConfigError', async () => {
    const readFile = () => Promise.reject(new Error(`odd ${TOKEN}`))
    const env = { SERFNODE_TOKEN_FILE: '/x' }
    const error = await loadSettings({ env, readFile }).catch((caught: unknown) => caught)
    assert.ok(error instanceof ConfigError)
    assert.equal(error.message, 'environment: SERFNODE_TOKEN_FILE: cannot read /x: unknown reason')
  })
})
