// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, up } from '../../support/lab/shop.ts'

/** Answers each message on 80/tcp and 53/udp with its text and the client's address. */
const SERVER = `const answer = (client) => process.env.TEXT + ' ' + client.replace('::ffff:', '')
  require('net').createServer((c) => c.on('data', () => c.write(answer(c.remoteAddress))).on('error', () => {})).listen(80)
  const udp = require('dgram').createSocket('udp4').bind(53)
  udp.on('message', (_, { address, port }) => udp.send(answer(address), port, address))`

/** Defines `ask`, which resolves with the answer on a new connection or with the error's code. */
const PRELUDE = `const [, host, port, protocol] = /(.+):([0-9]+).?(udp)?/.exec(process.argv[1])
  const open = () => {
    if (!protocol) return require('net').connect(+port, host)
    const udp = require('dgram').createSocket(host.includes(':') ? 'udp6' : 'udp4')
    udp.connect(+port, host)
    return Object.assign(udp, { write: udp.send, destroy: udp.close })
  }
  const onAnswer = (socket, then) => socket.on('data', then).on('message', then).on('error', (error) => then(error.code))
  const ask = () => new Promise((resolve) => {
    const socket = open().on('connect', () => socket.write('?'))
    const timer = setTimeout(resolve, 10000, 'timeout')
    onAnswer(socket, (text) => { clearTimeout(timer); socket.destroy(); resolve(String(text)) })
  })
  const repeat = (action) => {
    const timer = setInterval(() => require('fs').existsSync(process.argv[2]) ? clearInterval(timer) : action(), 50)
    require('fs').writeFileSync(process.argv[2] + '.started', '')
  }
`
const ASK = `${PRELUDE} ask().then((text) => { console.log(text); process.exit() })`
const ON_NEW_CONNECTIONS = `${PRELUDE} repeat(() => ask().then(console.log))`
const ON_ONE_CONNECTION = `${PRELUDE} const socket = open().unref()
  onAnswer(socket, (text) => console.log(String(text))).on('end', () => console.log('closed'))
  let unanswered = 0
  onAnswer(socket, () => { unanswered = 0 })
  process.on('exit', () => unanswered > 100 && console.log('silent'))
  socket.on('connect', () => repeat(() => { unanswered++; socket.write('?') }))`

/** A machine with public addresses, on a link of its own. */
const ADD_VISITOR = `ip netns add visitor
  ip link add public type veth peer name eth0 netns visitor
  sysctl -qw net.ipv6.conf.public.disable_ipv6=0
  for end in 'public 1' 'eth0 99 -n visitor'; do
    set -- $end
    ip $3 $4 addr add 203.0.113.$2/24 dev $1
    ip $3 $4 addr add 2001:db8::$2/64 dev $1 nodad
    ip $3 $4 link set $1 up
  done`

const service = (text: string, ports: string[], options: object = {}) => ({
  image: IMAGE,
  entrypoint: ['node', '-e', SERVER],
  environment: { TEXT: text },
  ports,
  tmpfs: ['/serfnode'],
  stop_signal: 'SIGKILL',
  healthcheck: { disable: true },
  deploy: { placement: { constraints: ['node.hostname == h1'] } },
  ...options,
})

const shop = ({ text = 'web', webPort = 8080, dbPort = 5000, more = [] as string[] } = {}) => ({
  services: {
    web: service(text, [`${webPort}:80`, '8053:53/udp', '127.0.0.1:8090:80', ...more], {
      deploy: { replicas: 2, placement: { constraints: ['node.hostname == h1'] } },
    }),
    db: service('db', [`${dbPort}:80`, '5053:53/udp'], { volumes: ['data:/data'] }),
    chat: service('chat', ['7000:80', '7100-7103:50-53/udp']),
  },
  volumes: { data: {} },
})

describe('published ports on two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  /** The client is always h2, so a call to h1 comes from outside. */
  const ask = (host: LabHost, port: number | string): Promise<string> =>
    h2.exec(['node', '-e', ASK, `${host.address}:${port}`])
  const nft = (host: LabHost, command: string): Promise<string> =>
    host.docker(
      ...['run', '--rm', '--network=host', '--cap-add=NET_ADMIN', '--entrypoint=nft'],
      ...[IMAGE, command],
    )
  const listTables = (host: LabHost): Promise<string> => nft(host, 'list tables')
  const listForwarders = async (host: LabHost): Promise<string[]> => {
    const filter = '--filter=label=io.serfnode.helper=ports'
    const names = await host.docker('ps', '-a', filter, '--format={{.Names}}')
    return (names.match(/(?<=serfnode-port-)\d+/g) ?? []).sort()
  }
  let clients = 0
  /** The lines that a client prints while `work` runs. */
  const during = async (script: string, target: string, work: () => Promise<unknown>) => {
    const file = `/run/client-${++clients}`
    const client = h2.exec(['node', '-e', script, target, file], { timeoutMs: 600_000 })
    await eventually(() => h2.exec(['test', '-e', `${file}.started`]))
    await work().finally(() => h2.exec(['touch', file]))
    return (await client).split('\n')
  }

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, shop())
    await joinHosts(h1, [h2])
  })
  after(() => lab?.close())

  test("a replica on the host that was called sees the client's address, by TCP and UDP", async () => {
    assert.deepEqual(
      await Promise.all(
        [8080, '8053/udp', 5000, '5053/udp', '7103/udp'].map((port) => ask(h1, port)),
      ),
      ['web', 'web', 'db', 'db', 'chat'].map((text) => `${text} ${h2.address}`),
    )
    assert.equal(await ask(h1, 8090), 'ECONNREFUSED')
    assert.match(await h1.exec(['node', '-e', ASK, '127.0.0.1:8090']), /^web /)
  })

  test('a host without a replica forwards each port, and has one forwarder for a range', async () => {
    await untilMatch(() => ask(h2, 8080), /^web /)
    await untilMatch(() => ask(h2, '8053/udp'), /^web /)
    await untilMatch(() => ask(h2, 5000), /^db /)
    await untilMatch(() => ask(h2, '5053/udp'), /^db /)
    await untilMatch(() => ask(h2, '7103/udp'), /^chat /)
    assert.deepEqual(await listForwarders(h1), ['7000', '7100', '8053', '8080', '8090'])
  })

  test('a visitor from the internet looks private through no host, by IPv4 or IPv6', async () => {
    for (const host of [h1, h2]) await host.exec(['sh', '-ec', ADD_VISITOR])
    /** The address that a replica sees. */
    const visit = async (host: LabHost, target: string) =>
      (await host.exec(['ip', 'netns', 'exec', 'visitor', 'node', '-e', ASK, target])).split(' ')[1]
    for (const port of [8080, '8053/udp', 5000, '5053/udp']) {
      assert.equal(await visit(h1, `203.0.113.1:${port}`), '203.0.113.99', `${port}`)
      assert.equal(await visit(h2, `203.0.113.1:${port}`), '192.88.99.4', `${port}`)
    }
    assert.match(await ask(h2, 8080), /^web (10|172)\./)
    for (const port of [8080, '8053/udp', 5000])
      for (const host of [h1, h2])
        assert.match(
          `${await visit(host, `2001:db8::1:${port}`)}`,
          /^192\.88\.99\.[46]$/,
          `${host.name} ${port}`,
        )
  })

  test('compose ps shows the ports of the file, and no others', async () => {
    const lines = await run(h1, 'compose', '-f', SHOP_FILE, 'ps', 'web')
    assert.deepEqual(
      new Set(lines.match(/\S+->\w+\/\w+/g)),
      new Set(['0.0.0.0:8053->53/udp', '0.0.0.0:8080->80/tcp', '127.0.0.1:8090->80/tcp']),
    )
  })

  test('a port that is taken on any host fails up before anything changes', async () => {
    const listIds = () => h1.docker('ps', '-aq', '--filter=label=io.serfnode.replica')
    const before = await listIds()
    const bind = `require('dgram').createSocket('udp4').bind(+process.argv[1], () => console.log('bound'))`
    const holdPort = async (host: LabHost, name: string, port: string, option: string) => {
      await host.docker(
        'run',
        '-d',
        `--name=${name}`,
        option,
        '--entrypoint=node',
        IMAGE,
        '-e',
        bind,
        port,
      )
      await untilEqual(() => host.docker('logs', name), 'bound')
    }
    await Promise.all([
      holdPort(h1, 'here', '9001', '--network=host'),
      holdPort(h2, 'there', '9002', '--network=host'),
      holdPort(h2, 'squatter', '9003', '--publish=9003:9003/udp'),
    ])
    const causes = {
      9001: /compose.yaml:1:\d+: services.web.ports: port 9001\/udp is taken on this host by the program \w+/,
      9002: /port 9002\/udp is taken on the host h2 by a program/,
      9003: /port 9003\/udp is taken on the host h2 by the container squatter/,
      5053: /shop\/(db|web) and shop\/(web|db) both publish port 5053\/udp/,
    }
    for (const [port, cause] of Object.entries(causes)) {
      await h1.write(SHOP_FILE, JSON.stringify(shop({ more: [`${port}:53/udp`] })))
      const { code, stderr } = await commandOn(h1, ['up', '-f', SHOP_FILE], { HOME: '/srv' })
      assert.match(stderr, cause)
      assert.equal(code, 1)
    }
    assert.equal(await listIds(), before)
  })

  test('two services swap their ports in one up, which cuts no connection of a third', async () => {
    const answers = await during(ON_ONE_CONNECTION, `${h2.address}:7000`, () =>
      up(h1, shop({ webPort: 5000, dbPort: 8080 })),
    )
    assert.deepEqual([...new Set(answers.map((text) => text.split(' ')[0]))], ['chat'])
    for (const host of [h1, h2]) {
      assert.match(await ask(host, 5000), /^web /)
      assert.match(await ask(host, 8080), /^db /)
    }
  })

  test('an update loses no request, and a UDP flow moves to a new replica', async () => {
    const more = [`${h2.address}:8091:80`]
    let requests: string[] = []
    const flow = await during(ON_ONE_CONNECTION, `${h1.address}:8053/udp`, async () => {
      requests = await during(ON_NEW_CONNECTIONS, `${h1.address}:5000`, () =>
        up(h1, shop({ text: 'next', webPort: 5000, dbPort: 8080, more })),
      )
    })
    const expected = ['web', 'next'].map((text) => `${text} ${h2.address}`)
    assert.deepEqual([...new Set(requests)], expected)
    assert.deepEqual([flow[0], flow.at(-1)], expected)
  })

  test('a port with a host_ip is open only on the host that has the address', async () => {
    await untilMatch(() => ask(h2, 8091), /^next /)
    assert.equal(await ask(h1, 8091), 'ECONNREFUSED')
  })

  test('a single replica with only UDP ports publishes them itself, and takes them to another host', async () => {
    const file = '/srv/stats/compose.yaml'
    for (const host of [h1, h2, h1]) {
      const deploy = { placement: { constraints: [`node.hostname == ${host.name}`] } }
      const stats = service('stats', ['8125:53/udp'], { deploy })
      await h1.write(file, JSON.stringify({ services: { stats } }))
      await run(h1, 'up', '-f', file)
      await untilMatch(() => host.docker('port', 'stats-stats-1'), /^53\/udp -> .*:8125$/m)
      for (const called of [h1, h2]) await untilMatch(() => ask(called, '8125/udp'), /^stats /)
    }
    await run(h1, 'down', '-f', file)
  })

  test('while the node is stopped, a connection that meets a dead replica goes to the other', async () => {
    await h1.docker('stop', 'serfnode-host')
    await h1.docker('kill', 'shop-web-1')
    const answers = await Promise.all([1, 2, 3, 4].map(() => ask(h1, 5000)))
    assert.deepEqual([...new Set(answers)], [`next ${h2.address}`])
  })

  test('a node that starts restores a table that was deleted', async () => {
    const [table] = (await listTables(h1)).match(/inet serfnode_\S+/) ?? []
    await nft(h1, `delete table ${table}`)
    assert.notEqual(await ask(h1, 5000), `next ${h2.address}`)
    await h1.docker('start', 'serfnode-host')
    await untilEqual(() => ask(h1, 5000), `next ${h2.address}`)
  })

  test('down leaves no forwarder and no table', async () => {
    assert.match(await listTables(h1), /inet serfnode_/)
    await run(h1, 'down', '-f', SHOP_FILE)
    assert.deepEqual(await listForwarders(h1), [])
    assert.doesNotMatch(await listTables(h1), /serfnode/)
    await untilEqual(() => listForwarders(h2), [])
    await eventually(async () => assert.doesNotMatch(await listTables(h2), /serfnode/))
  })
})
