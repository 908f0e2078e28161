import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readAcmeDns } from '../../../src/scheduler/ingress/acme-dns.ts'
import { LETS_ENCRYPT } from '../../../src/scheduler/ingress/certificates.ts'
import { readRoutes } from '../../../src/scheduler/ingress/routes.ts'
import { getRecord, putRecord } from '../../../src/scheduler/records/define-record.ts'
import { orderFailureCodec } from '../../../src/scheduler/records/kinds.ts'
import { HASHES, issue } from '../../spec/ingress/secrets.ts'
import { openRoutedHost, routed, SECRETS } from './routed-host.ts'

const FILES = 'secrets: { users: { file: users }, tls: { file: tls.pem } }\n'
const DNS = 'x-serfnode: { acme_dns: { provider: hetzner, environment: [TOKEN] } }\n'
const PLAIN = '  web: { image: app }\n'
const PROXY = '  nginx: { image: app, ports: ["443:443"] }\n'

describe('up with routes', () => {
  test('adds, changes and removes one in its plan, and keeps the version', async (t) => {
    const { up, served, specOf, actions } = await openRoutedHost(t)
    await up(PLAIN)
    const { version } = specOf('web')
    assert.match(
      await up(routed('web', 'a.test'), 'up --dry-run'),
      /^would add the route https:..a.test: to web:3000$/m,
    )
    assert.deepEqual(served(), [])
    await up(routed('web', 'a.test'))
    assert.deepEqual(served(), ['https://a.test shop/web:3000'])
    assert.doesNotMatch(await up(routed('web', 'A.test.')), /will/)
    assert.match(
      await up(routed('web', '{ url: a.test, port: 81 }')),
      /will change the route .* to web:81; before: to web:3000/,
    )
    assert.equal(specOf('web').version, version)
    assert.match(await up(PLAIN), /will remove the route https:..a.test/)
    assert.deepEqual(served(), [])
    const history = (await actions.deploys('shop')).flatMap(({ settings }) => settings)
    assert.deepEqual(history.sort(), ['routes added', 'routes changed', 'routes removed'])
  })

  test('asks for a new order of a name that has failed, although nothing changes', async (t) => {
    const { up, table } = await openRoutedHost(t)
    const file = routed('web', '{ url: a.org, redirect_from: www.a.org }')
    await up(file)
    const at = Math.round(table.now())
    const failure = { reason: '', count: 1, at, retryAt: at + 30_000, host: 'h1', setup: '' }
    putRecord(table, orderFailureCodec, 'www.a.org', { ...failure, issuer: LETS_ENCRYPT })
    const requestedFor = () => getRecord(table, orderFailureCodec, 'www.a.org')?.requestedFor
    await up(file, 'up --dry-run')
    assert.equal(requestedFor(), undefined)
    await up(file)
    assert.equal(requestedFor(), table.now())
  })

  test('stores the resolvers of acme_dns', async (t) => {
    const { up, table, actions } = await openRoutedHost(t)
    const file = (keys = '') =>
      `${routed('web', 'a.org')}x-serfnode: { acme_dns: { provider: hetzner${keys} } }\n`
    await up(file())
    assert.match(await up(file(', resolvers: 192.0.2.1')), /will change .*resolvers 192.0.2.1/)
    assert.deepEqual(readAcmeDns(table, 'shop')?.resolvers, ['192.0.2.1'])
    const history = (await actions.deploys('shop')).flatMap(({ settings }) => settings)
    assert.ok(history.includes('acme_dns changed'), String(history))
  })

  test('takes the port from the file before the image, and only that counts for readiness', async (t) => {
    const { up, specOf } = await openRoutedHost(t)
    for (const [ingress, keys, port] of [
      ['a.test', 'user: ann', 3000],
      ['a.test', 'expose: [81, 53/udp]', 81],
      ['a.test', 'ports: ["8082:82"], expose: [82]', 82],
      ['{ url: a.test, port: 83 }', 'expose: [9090]', 83],
    ] as const) {
      assert.match(
        await up(routed('web', ingress, `image: app, ${keys}`)),
        new RegExp(`to web:${port}`),
      )
      assert.deepEqual(specOf('web').listens, [port])
    }
  })

  test('plans without a node, and for an image that is yet to be pulled', async (t) => {
    const { up, host, refuses } = await openRoutedHost(t)
    for (const { Id } of await host.docker.listContainers({ all: true }))
      await host.docker.removeContainer(Id, { force: true })
    Object.assign(host.docker, {
      inspectImage: async () => undefined,
      version: async () => ({ Arch: 'amd64' }),
    })
    assert.match(
      await up(routed('web', 'a.test'), 'up --dry-run'),
      /route https:..a.test: to web$/m,
    )
    await refuses(routed('web', '[a.test, a.test]'), /is taken/, 'up --dry-run')
  })

  test('of some services touches only theirs, and all may exchange URLs', async (t) => {
    const { up, served } = await openRoutedHost(t)
    await up(routed('web', 'a.test') + routed('api', 'b.test'))
    await up(routed('web', 'b.test') + routed('api', 'a.test'))
    assert.doesNotMatch(await up(PLAIN + routed('api', 'c.test'), 'up api'), /b\.test/)
    assert.deepEqual(served(), ['https://b.test shop/web:3000', 'https://c.test shop/api:3000'])
  })

  test('takes the URL and the ports of an orphan that it removes', async (t) => {
    const { up, refuses, served } = await openRoutedHost(t)
    await up(PROXY)
    for (const name of ['web', 'site']) {
      await refuses(routed(name, 'a.test'), /shop\/(nginx|web).*--remove-orphans/)
      await up(routed(name, 'a.test'), 'up --remove-orphans')
      assert.deepEqual(served(), [`https://a.test shop/${name}:3000`])
    }
  })

  test('keeps secrets in their own records only, until down', async (t) => {
    const { up, write, table, sim, host, actions, specOf } = await openRoutedHost(t)
    const { leaf, root, key } = issue('*.example.com')
    write('tls.pem', `\ufeff${key}${root}${leaf}`.replaceAll('\n', '\r\n'))
    write('users', Buffer.from(`\ufeffann:${HASHES.bcrypt}\r\n`, 'utf16le'))
    host.env['TOKEN'] = 'hunter1'
    const file = `${routed('web', '{ url: a.example.com, basic_auth: users, certificate: tls }')}${routed('api', '"*.b.example.com"')}${FILES}${DNS}`
    await up(file)
    const route = readRoutes(table, sim.host('h1').view!.state).find(({ users }) => users)
    assert.deepEqual(route?.certificate, { chain: leaf + root, key })
    assert.deepEqual(route?.users, [{ name: 'ann', hash: HASHES.bcrypt }])
    assert.deepEqual(readAcmeDns(table, 'shop')?.environment, { TOKEN: 'hunter1' })
    assert.deepEqual(specOf('web').files, [])

    write('users', `ann:${HASHES.sha256}`)
    host.env['TOKEN'] = ''
    const plan = await up(file, 'up --dry-run --allow-empty TOKEN')
    assert.match(plan, /TOKEN is empty/)
    assert.match(plan, /its users or its certificate\n.*hetzner: the values of its variables/)
    await up(file, 'up --dry-run --json --allow-empty TOKEN')

    const holders = () =>
      table
        .all()
        .flatMap((entry) => (SECRETS.test(JSON.stringify(entry)) ? entry.key : []))
        .sort()
    assert.deepEqual(holders(), ['acme-dns/shop', 'route/shop/web'])
    await actions.down('shop', ['web'])
    assert.deepEqual(holders(), ['acme-dns/shop'])
    await actions.down('shop', ['api'])
    assert.deepEqual(holders(), [])
  })

  test('deploys what config prints as the same routes', async (t) => {
    const { up, write } = await openRoutedHost(t)
    write('users', `ann:${HASHES.bcrypt}`)
    const file =
      routed('web', '[B.test, { url: b.test/api/, basic_auth: users, allow: 10.0.0.1 }]') + FILES
    await up(file)
    write('printed.yaml', await up(file, 'config'))
    assert.match(await up(PLAIN, 'up -f printed.yaml --dry-run'), /shop would not change/)
  })
})

describe('up refuses with file and line', () => {
  const at = (line: number, reason: string) => new RegExp(`compose.yaml:${line}:.*${reason}`)

  test('a route that conflicts with one of another project', async (t) => {
    const { up, refuses, write, served } = await openRoutedHost(t)
    write('tls.pem', issue('*.a.test').file)
    await up(
      routed('web', '{ url: x.a.test, redirect_from: www.a.test, certificate: tls }') + FILES,
      'up -p blog',
    )
    write('tls.pem', issue('*.a.test').file)
    for (const [route, reason] of Object.entries({
      'X.a.test/': 'https://x.a.test is taken by blog/web; choose another.* offline.* -p blog',
      'http://x.a.test/api': 'a name has one scheme',
      'www.a.test/api': 'taken by blog/web, which redirects it',
      '{ url: b.test, redirect_from: x.a.test }': 'redirect_from: x.a.test is taken',
      '{ url: b.test, redirect_from: www.a.test }': 'redirect_from: www.a.test is taken',
      '{ url: x.a.test/api, certificate: tls }': 'certificate: blog/web has another',
      'ok.test': 'is taken by shop/api',
    }))
      await refuses(routed('api', `[ok.test,\n      ${route}]`) + FILES, at(4, reason))
    await up(routed('api', '[x.a.test/api, "*.a.test"]'))
    assert.equal(served().length, 3)
  })

  test('a route that cannot work', async (t) => {
    const { refuses, write, table } = await openRoutedHost(t)
    write('tls.pem', issue('a.test').file)
    await refuses(routed('web', '{ url: a.test, basic_auth: users }') + FILES, at(3, 'ENOENT'))
    write('users', 'ann:hunter2')
    const names = (length: number) => Array.from({ length }, (_, index) => `n${index}.test`).join()
    for (const [route, reason, keys] of [
      ['a.test', 'neither web nor its image', 'image: bare'],
      ['a.test', 'has the ports 80, 81', 'image: app, expose: [80, 81]'],
      ['a.test', 'network_mode', 'image: app, network_mode: host'],
      ['a.test', 'network_mode', 'image: app, network_mode: none'],
      ['a.test, schedule: 0 3 * * *', 'a job'],
      ['"*.example.com"', 'only by DNS-01'],
      ['shop.', 'no public authority'],
      ['{ url: a.test, basic_auth: users }', 'line 1 .*htpasswd -nB'],
      ['{ url: a.test, certificate: users }', 'no certificate in PEM'],
      ['{ url: a.test, redirect_from: b.test, certificate: tls }', 'but not b.test'],
      ['{ url: "http://a.test", certificate: tls }', 'http:// has no certificate'],
      ['{ url: a.test, redirect_from: a.test }', 'to itself'],
      ['{ url: "*.a.test", redirect_from: b.test }', 'one name to lead to'],
      [`{ url: a.test, redirect_from: [${names(21)}] }`, '20 names at most'],
    ] as [string, string, string?][])
      await refuses(routed('web', route, keys) + FILES, at(3, reason))
    const joining = routed('web', 'a.test', 'image: app, network_mode: "service:vpn"')
    await refuses(`${joining}  vpn: { image: app, network_mode: none }`, at(3, 'network of vpn'))
    table.put('setting/acme_directory', 'https://ca.test/dir')
    await refuses(routed('web', '"*.a.test"'), at(3, 'only by DNS-01'))
    await refuses(PLAIN, at(1, 'project of the proxies'), 'up -p serfnode-ingress')
  })

  test('a port of ingress that a service publishes, until ingress_ports is set', async (t) => {
    const { up, refuses, table } = await openRoutedHost(t)
    await refuses(routed('web', 'a.test') + PROXY, at(4, 'ingress has port 443'))
    await up(PROXY, 'up -p edge')
    await refuses(routed('web', 'a.test'), at(3, 'port 443, which edge/nginx publishes'))
    table.put('setting/ingress_ports', '8080,8443')
    await up(routed('web', 'a.test'))
  })
})
