import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { parseSshAddress } from '../../../src/cli/commands/cluster/host-add.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { fakeBridge } from '../../connect/fake-bridge.ts'
import { container, fakeEngine, id } from '../../connect/fake-engine.ts'
import { serfnode } from '../harness.ts'

const host = (name: string, state: string) => ({
  id: `id-${name}`,
  name,
  member: `host-${name}.000001`,
  version: '1.18.0',
  state,
  labels: {},
  replicas: 0,
  fetching: [],
  warnings: [],
})

const HOSTS = [host('h1', 'drained'), host('h2', 'missing'), host('h3', 'gone'), host('h4', 'gone')]
const DB = { project: 'shop', service: 'db', number: 1, host: 'id-h3', stuck: 'waits', unfit: {} }
const VOLUME = { host: 'id-h1', project: 'shop', service: 'db' }
const VOLUMES = [
  { ...VOLUME, name: 'shop_data', state: 'lost' },
  { ...VOLUME, name: 'shop_logs', state: 'used' },
  { ...VOLUME, name: id('f'), state: 'lost', number: 1 },
]
const RESPONSES: Record<string, object> = {
  '/v1/hosts': {
    index: '1',
    self: 'id-h1',
    hosts: HOSTS,
    replicas: [DB],
    volumes: VOLUMES,
    notices: [],
  },
  '/v1/projects': { services: [] },
  '/v1/members': {
    members: [{ id: 'host-h4.000001', name: 'host-h4', status: 'left', addr: '192.0.2.4' }],
  },
}

/**
 * Runs a command on an engine whose only node is that of h1; `posts` are its changes to the
 * cluster.
 */
const run = async (...argv: string[]) => {
  const identity = { id: 'host-h1.000001', name: 'host-h1', role: 'host', cluster: 'default' }
  const boot = { ...identity, host: 'h1' }
  const posts: string[] = []
  const engine = {
    ...fakeEngine([container({})], {
      [`${id('a')} status.json`]: { ...identity, phase: 'up' },
      [`${id('a')} boot.json`]: boot,
      'a boot.json': boot,
    }),
    inspectContainer: async () => ({
      Id: id('a'),
      Name: '/serfnode-host',
      State: { Running: true },
      Config: { Env: ['SERFNODE_HOST=1'], Labels: { 'io.serfnode.image': '1.18.0' } },
    }),
    version: async () => ({}),
    execStream: fakeBridge(({ method, path, body }) => {
      if (method === 'POST') posts.push(`${path} ${body}`)
      return RESPONSES[path.replace(/\?.*/, '')]
    }),
  }
  return { ...(await serfnode(argv, { docker: async () => engine as unknown as Docker })), posts }
}

describe('serfnode host', () => {
  test('ls has one word for a dead host, and another for one whose node is stopped', async () => {
    const { code, stdout } = await run('host', 'ls')
    assert.equal(code, 0)
    assert.match(
      stdout,
      /^HOST +STATE +REPLICAS +VERSION +ADDRESS\nh1 +drained +0 +1.18.0 +-\nh2 +unreachable .*\nh3 +unreachable .*\nh4 +node-stopped /,
    )
  })

  test('ls --json prints the hosts as the API has them, with the version and address that are known', async () => {
    assert.deepEqual(JSON.parse((await run('host', 'ls', '--json')).stdout), [
      HOSTS[0],
      HOSTS[1],
      HOSTS[2],
      { ...HOSTS[3], address: '192.0.2.4' },
    ])
  })

  const operations: [current: string, older: string, post: string][] = [
    ['host drain h2', 'drain h2', '/v1/hosts/h2 {"drained":true}'],
    ['host undrain h2', 'undrain h2', '/v1/hosts/h2 {"drained":false}'],
    ['host label h2 a=b c=', 'label h2 a=b c=', '/v1/hosts/h2 {"labels":{"a":"b","c":""}}'],
    ['host rm h3 --yes', 'forget h3 --yes', '/v1/hosts/id-h3 {"forget":true}'],
  ]
  for (const [current, older, post] of operations) {
    test(`${current} does the same as ${older}`, async () => {
      const result = await run(...current.split(' '))
      assert.deepEqual([result.code, result.posts], [0, [post]])
      assert.deepEqual(await run(...older.split(' ')), result)
    })
  }

  test('rm names the data that would be lost, and changes nothing without --yes', async () => {
    const { code, stderr, posts } = await run('host', 'rm', 'h3')
    assert.deepEqual([code, posts], [2, []])
    assert.match(
      stderr,
      /shop\/db will start elsewhere with empty volumes\n.*serfnode host rm h3 --yes/s,
    )
  })

  test('rm and label confirm what they have done', async () => {
    const { stderr } = await run('host', 'rm', 'h3', '--yes')
    assert.match(stderr, /^removed host h3$/m)
    assert.match(stderr, /still has the secret.*: serfnode keys replace-secret$/m)
    assert.match((await run('host', 'label', 'h2', 'a=b')).stderr, /^updated the labels of h2$/m)
  })

  test('add takes the user from the address, or else from --user', () => {
    assert.deepEqual(parseSshAddress('ops@h2:2222', 'root'), { user: 'ops', ip: 'h2:2222' })
    assert.deepEqual(parseSshAddress('ssh://h2', 'root'), { user: 'root', ip: 'h2' })
    for (const invalid of ['', 'ops@', 'a@b@c', 'tcp://h2'])
      assert.throws(() => parseSshAddress(invalid, 'root'), { code: 'usage' }, invalid)
  })

  test('add fails before it logs in if this machine is not a host', async () => {
    const docker = async () => fakeEngine([], {}) as unknown as Docker
    // The missing key would stop it before ssh, too, with another message.
    const argv = ['host', 'add', 'localhost', '--docker', '--key', '/nowhere/key']
    const { code, stderr } = await serfnode(argv, { docker })
    assert.equal(code, 1)
    assert.match(
      stderr,
      /no node runs services on this host\n.*host add --new NAME root@localhost --key \/nowhere\/key\n.*serfnode up/s,
    )
  })
})

describe('serfnode ps on a host', () => {
  test("begins with the table of hosts, which stands for the host's node", async () => {
    const { stdout } = await run('ps')
    assert.match(
      stdout,
      /^HOST +STATE +REPLICAS\nh1 +drained +0\n(h[23] +unreachable +0\n){2}h4 +node-stopped +0\n/,
    )
    assert.equal(stdout, (await run('ps', '--services')).stdout)
    assert.doesNotMatch(stdout, /host-h1|gone|missing/)
  })

  test('keeps the names and states of the API in JSON', async () => {
    const [{ node, phase, replicas }, ...others] = JSON.parse((await run('ps', '--json')).stdout)
    assert.deepEqual([node, phase, others], ['host-h1', 'up', []])
    const [{ name, host, state }] = replicas
    assert.deepEqual([name, host, state], ['shop/db.1', 'h3', 'unknown'])
    assert.deepEqual(JSON.parse((await run('ps', '--services', '--json')).stdout).hosts, HOSTS)
  })
})

test('serfnode context ls lists the engines, as serfnode hosts does', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'sntest-context-'))
  t.after(() => rm(home, { recursive: true }))
  const env = { HOME: home, DOCKER_CONFIG: home }
  const result = await serfnode(['context', 'ls'], { env })
  assert.match(result.stdout, /^default \* +unix:/m)
  assert.deepEqual(await serfnode(['hosts'], { env }), result)
})

describe('serfnode volume forget', () => {
  const forgetting = (name: string): string[] => [
    `/v1/volumes/forget ${JSON.stringify({ volumes: [{ host: 'id-h1', name }] })}`,
  ]

  test('says what follows, and changes nothing without a confirmation', async () => {
    const { code, stderr, posts } = await run('volume', 'forget', 'shop_data')
    assert.match(stderr, /shop\/db will start with an empty volume .* on h1.*--yes/s)
    assert.deepEqual([code, posts], [2, []])
  })

  test('takes a name, or the abbreviation of an anonymous volume', async () => {
    const forget = async (name: string) => (await run('volume', 'forget', name, '-y')).posts
    assert.deepEqual(await forget('shop_data'), forgetting('shop_data'))
    assert.deepEqual(await forget(id('f').slice(0, 12)), forgetting(id('f')))
  })

  test('refuses a volume that is not missing', async () => {
    for (const name of ['shop_logs', 'shop_', 'f']) {
      const { stderr, posts } = await run('volume', 'forget', name, '--yes')
      assert.match(stderr, /is missing\nmissing volumes: shop_data/)
      assert.deepEqual(posts, [])
    }
  })
})
