// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, up } from '../../support/lab/shop.ts'

/** Answers each connection with its text. It binds to `name`, which must be its own address. */
const server = (text: string, name: string): string[] => [
  'perl',
  '-MIO::Socket',
  '-e',
  `$s = IO::Socket::INET->new(LocalAddr => '${name}:80', Listen => 9) or die; print $_ '${text}' and close $_ while $_ = $s->accept`,
]

/** Prints what the server answers, or `unknown` or `unreachable`. */
const CALL = `inet_aton($ARGV[0]) or print 'unknown' and exit;
  $s = IO::Socket::INET->new(PeerAddr => "$ARGV[0]:80", Timeout => 2); print $s ? <$s> : 'unreachable'`

const CONNECT = `print IO::Socket::INET->new(PeerAddr => $ARGV[0], Timeout => 2) ? 'open' : 'unreachable'`

/**
 * Asks one server directly, without search domains, as nginx does. The last in resolv.conf is Docker's
 * resolver, except on an internal network of an engine whose resolver does not ask the router.
 */
const DIG = `const resolver = new (require('dns/promises').Resolver)({ timeout: 5000, tries: 1 })
  resolver.setServers(resolver.getServers().slice(-1))
  const ask = (name) => require('net').isIP(name) ? resolver.reverse(name) : resolver.resolve4(name)
  Promise.all(process.argv.slice(1).map((name) => ask(name).then((all) => all.sort().join(), (error) => error.code)))
    .then((answers) => console.log(JSON.stringify(answers)))`

const service = (name: string, host: string | undefined, options: object = {}) => ({
  image: IMAGE,
  entrypoint: server(name, name).map((word) => word.replaceAll('$', '$$$$')),
  expose: ['80'],
  tmpfs: ['/serfnode'],
  stop_signal: 'SIGKILL',
  healthcheck: { disable: true },
  deploy: host ? { placement: { constraints: [`node.hostname == ${host}`] } } : { mode: 'global' },
  ...options,
})

const SHOP = {
  services: {
    app: service('app', 'h1', {
      networks: ['default', 'back'],
      links: ['db:primary'],
      'x-serfnode': { reachable_from: ['bl*'] },
    }),
    db: service('db', 'h2', {
      hostname: 'keeper',
      'x-serfnode': { reachable_from: ['nodes'] },
      networks: { default: { aliases: ['DB.example.test', 'search'] } },
    }),
    web: service('web', undefined, { networks: { default: { aliases: ['search'] } } }),
    vault: service('vault', 'h2', { networks: ['back'] }),
  },
  networks: { back: { internal: true } },
}
const feed = service('feed', 'h2')
const BLOG = {
  name: 'blog',
  services: {
    reader: service('reader', 'h2'),
    feed: { ...feed, deploy: { ...feed.deploy, endpoint_mode: 'dnsrr' } },
  },
  networks: { default: { driver: 'overlay' } },
}

describe('names and isolation on two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let ranProxyAlone: boolean
  const hostOf = (container: string): LabHost => (/-app-|^cache/.test(container) ? h1 : h2)
  const inside = (container: string, ...command: string[]): Promise<string> =>
    hostOf(container).docker('exec', container, ...command)
  const call = (container: string, name: string): Promise<string> =>
    inside(container, 'perl', '-MIO::Socket', '-e', CALL, name)
  const dig = async (container: string, ...names: string[]): Promise<string[]> =>
    JSON.parse(await inside(container, 'node', '-e', DIG, ...names))
  const addressOf = (container: string): Promise<string> => inside(container, 'hostname', '-i')
  const runsProxy = async (host: LabHost): Promise<boolean> =>
    (await host.docker('top', 'serfnode-host')).includes('haproxy')

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, {
      services: { app: { ...SHOP.services.app, links: [] } },
      networks: SHOP.networks,
    })
    ranProxyAlone = await runsProxy(h1)
    await joinHosts(h1, [h2])
    await h2.write('/srv/blog/compose.yaml', JSON.stringify(BLOG))
    await Promise.all([up(h1, SHOP), run(h2, 'up', '-f', '/srv/blog/compose.yaml')])
  })
  after(() => lab?.close())

  test("the node's proxy starts only when the cluster has another member", async () => {
    assert.equal(ranProxyAlone, false)
    await untilEqual(() => runsProxy(h1), true)
  })

  test('a service on another host is reached by each of its names', async () => {
    await untilEqual(() => call('shop-app-1', 'db'), 'db')
    const names = ['db.example.test', 'primary', 'shop-db-1', 'keeper', 'DB.shop_default']
    for (const name of [...names, 'db.shop.serf'])
      assert.equal(await call('shop-app-1', name), 'db', name)
    assert.equal(await call('shop-app-1', 'vault'), 'vault')
  })

  test('DNS lists the replicas of all hosts, all services with an alias, and reverse names', async () => {
    const replicas = await Promise.all(
      [h1, h2].map(async (host) => {
        const id = await host.docker('ps', '-qf', 'name=shop-web-')
        return host.docker('exec', id, 'hostname', '-i')
      }),
    )
    await untilEqual(() => dig('shop-app-1', 'tasks.web'), [`${replicas.sort()}`])
    const address = await addressOf('shop-db-1')
    const [db, web, search, reverse] = await dig('shop-app-1', 'db', 'web', 'search', address)
    assert.equal(search, `${[db, web].sort()}`)
    assert.equal(reverse, 'shop-db-1.shop_default')
  })

  test('without a common network, neither the name nor the address of a service works', async () => {
    const [virtual = ''] = await dig('shop-app-1', 'vault')
    const [onOtherHost = ''] = await dig('shop-app-1', 'app')
    assert.equal(await call('shop-db-1', onOtherHost), 'app')
    const onSameHost = await Promise.all(['shop-vault-1', 'shop-db-1'].map(addressOf))
    const targets = [virtual, onOtherHost, ...onSameHost]
    assert.deepEqual(
      await Promise.all(targets.map((target) => call('blog-reader-1', target))),
      targets.map(() => 'unreachable'),
    )
    for (const container of ['shop-db-1', 'blog-reader-1'])
      assert.deepEqual(await dig(container, 'vault.shop.serf'), ['ENOTFOUND'])
    assert.deepEqual(await dig('shop-vault-1', 'db', 'example.com'), ['ENOTFOUND', 'ENOTFOUND'])
  })

  test('a replica and a one-off container on only an internal network resolve its names', async () => {
    const [own, remote] = await dig('shop-vault-1', 'vault', 'app')
    const lookUp = ['sh', '-c', 'getent hosts vault app | cut -d" " -f1']
    assert.equal(await inside('shop-vault-1', ...lookUp), `${own}\n${remote}`)
    const oneOff = ['compose', '-f', SHOP_FILE, 'run', '--rm', '-T', '--entrypoint=', 'vault']
    const [virtual] = await dig('shop-app-1', 'vault')
    assert.equal(await run(h1, ...oneOff, ...lookUp), `${virtual}\n${remote}`)
  })

  test('an internal network has no way out', async () => {
    const connect = (container: string): Promise<string> =>
      inside(container, 'perl', '-MIO::Socket', '-e', CONNECT, `${h1.address}:7840`)
    const results = await Promise.all(['shop-db-1', 'shop-vault-1'].map(connect))
    assert.deepEqual(results, ['open', 'unreachable'])
  })

  test('with endpoint_mode dnsrr the name is that of the replica', async () => {
    assert.deepEqual(await dig('blog-reader-1', 'feed'), [await addressOf('blog-feed-1')])
  })

  test('another project reaches only a service that names it', async () => {
    await untilEqual(() => call('blog-reader-1', 'app.shop.serf'), 'app')
    assert.equal(await call('blog-reader-1', 'app.shop'), 'app')
    for (const name of ['db.shop.serf', 'web.shop.serf'])
      assert.equal(await call('blog-reader-1', name), 'unknown')
  })

  test('services and nodes reach each other by name, except on an internal network', async () => {
    const [, ...command] = server('cache', '0.0.0.0')
    const child = {
      image: IMAGE,
      entrypoint: 'perl',
      command,
      expose: [80],
      stop_signal: 'SIGKILL',
    }
    const file = JSON.stringify({ children: { app: child } }).replaceAll('$', '$$$$')
    await h1.write('/srv/cache.yml', file)
    await startNode(h1, {
      role: 'cache',
      env: { PEER: await run(h1, 'token') },
      args: ['-v', '/srv/cache.yml:/serfnode.yml:ro'],
    })
    for (const container of ['shop-app-1', 'blog-reader-1']) {
      for (const name of ['cache', 'cache.serf', 'leader.cache.serf'])
        await untilEqual(() => call(container, name), 'cache')
    }
    await untilEqual(() => call('cache', 'db.shop.serf'), 'db')
    for (const name of ['vault.shop.serf', 'app.shop.serf'])
      assert.equal(await call('cache', name), 'unknown')
    assert.deepEqual(await dig('shop-vault-1', 'cache', 'db.shop.serf'), ['ENOTFOUND', 'ENOTFOUND'])
  })

  test('names between projects work while the node is stopped', async () => {
    await h2.docker('stop', 'serfnode-host')
    assert.equal(await call('blog-reader-1', 'app.shop.serf'), 'app')
  })
})
