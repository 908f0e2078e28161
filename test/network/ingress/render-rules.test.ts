// Which rules a route or a setting gets. real-routes.test.ts shows what HAProxy makes of them.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ProxiedRoute } from '../../../src/network/ingress/check-input.ts'
import type { ProxyInput } from '../../../src/network/ingress/proxy-input.ts'
import { renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { ADDRESS_HEADERS, ALL_HEADERS, ORDINARY_HEADERS, toHeaders } from './disguises.ts'
import { issue, SETTINGS, toInput, toRoute, USERS } from './inputs.ts'

const render = (input: Partial<ProxyInput>) => {
  const files = renderProxyBundle(toInput(input)).split(/^=== /m)
  const read = (name: string): string[] =>
    (files.find((file) => file.startsWith(`${name}\n`)) ?? '').split('\n').slice(1, -1)
  const sections = read('haproxy.cfg')
    .join('\n')
    .split(/\n(?! )/)
  const section = (start: string): string => sections.find((each) => each.startsWith(start)) ?? ''
  /** As `map_beg` does. */
  const lookUp = (map: string, url: string) =>
    read(map)
      .map((line) => line.split(' '))
      .find(([prefix = '']) => `${url}/`.startsWith(prefix))?.[1]
  const backend = (url: string): string =>
    section(`backend ${lookUp('routes.map', url)?.split(':')[0]}-fresh`)
  return { read, section, lookUp, backend, frontend: section('frontend') }
}

/** What a request passes in its backend, in order. */
const listSteps = (backend: string): string[] =>
  backend.match(
    /location https?:\/\/|status \d+|http_auth|request auth|replace-path|router \d\S+/g,
  ) ?? []

describe("a route's rules", () => {
  const stepsOf = (url: string, more?: Partial<ProxiedRoute>) =>
    listSteps(render({ routes: [toRoute(url, more)] }).backend(url.replace('http://', '')))
  const SERVER = 'router 127.0.0.1:80'

  test('are none for a plain route', () => {
    assert.deepEqual(stepsOf('http://a.test/x'), [SERVER])
    assert.deepEqual(stepsOf('http://a.test', { strip_path: true }), [SERVER])
    assert.equal(render({ routes: [toRoute('a.test')] }).section('userlist'), '')
  })

  test('redirect to HTTPS, check the address, ask for the password, and only then strip the path', () => {
    assert.deepEqual(stepsOf('a.test/x', { users: USERS, allow: [], strip_path: true }), [
      ...['http_auth', 'location https://', 'status 403', 'request auth'],
      ...['replace-path', 'status 400', SERVER],
    ])
  })

  test('admit only its own users and ranges', () => {
    const routes = [toRoute('a.test', { users: USERS.slice(0, 1), allow: ['10.1.0.0/16'] })]
    const { section, backend } = render({ routes })
    assert.deepEqual(section('userlist').match(/user \w+/g), ['user ann'])
    assert.deepEqual(backend('a.test').match(/-m ip \S+/g), ['-m ip 10.1.0.0/16'])
  })

  test('keep the guard of a stopped service, which has no server', () => {
    assert.deepEqual(stepsOf('http://a.test', { address: undefined, allow: [] }), ['status 403'])
  })

  test('keep the URL of an invalid route from the shorter route', () => {
    for (const fault of [{ allow: ['999.0.0.0/8'] }, { address: 'db' }, { port: 0 }]) {
      const { backend } = render({ routes: [toRoute('a.test'), toRoute('a.test/x', fault)] })
      assert.deepEqual(listSteps(backend('a.test/x/y')), ['status 503'])
    }
  })

  test('redirect other names with its scheme, unless they have a route or it has a wildcard', () => {
    const { backend, read } = render({
      routes: [
        toRoute('http://a.test', { redirect_from: ['old.test', 'b.test'] }),
        toRoute('b.test', { redirect_from: ['www.test'] }),
        toRoute('*.c.test', { redirect_from: ['d.test'] }),
      ],
    })
    assert.match(backend('old.test'), /location http:\/\/a\.test/)
    assert.match(backend('www.test'), /location https:\/\/b\.test/)
    assert.match(backend('b.test'), /server router/)
    assert.equal(backend('d.test'), '')
    assert.deepEqual(read('https.list'), ['*.c.test', 'b.test', 'www.test'])
  })
})

describe('a guarded name', () => {
  const { read, lookUp, frontend } = render({
    routes: [
      ...['a.test', 'a.test/app', 'a.test/admin.css', 'a.test/index.php/lan'].map((url) =>
        toRoute(url),
      ),
      toRoute('a.test/Admin', { users: USERS }),
      toRoute('a.test/app/x', { users: USERS }),
      toRoute('a.test/lan', { allow: [] }),
      toRoute('b.test', { users: USERS }),
    ],
  })
  const isAmbiguous = (url: string): boolean =>
    lookUp('routes.map', url)?.split(':')[1] !== lookUp('loose.map', url.toLowerCase())

  test('is one with a password or a list of addresses, and only then are paths checked', () => {
    assert.deepEqual(read('guarded.list'), ['a.test', 'b.test'])
    assert.match(frontend, /loose\.map/)
    assert.match(render({ routes: [toRoute('a.test', { allow: [] })] }).frontend, /loose\.map/)
    assert.doesNotMatch(render({ routes: [toRoute('a.test')] }).frontend, /loose\.map/)
  })

  test('refuses a guarded path in another case, with a suffix, or behind index.php', () => {
    const paths = '/admin /Admin.json /lan. /index.php/admin/y /index.php/app/x /app/index.php/x'
    for (const path of paths.split(' ')) assert.ok(isAmbiguous(`a.test${path}`), path)
  })

  test('serves similar paths, and those that have a route of their own', () => {
    const paths = '/Admin/y.json /lands /app.js /index.php/app /admin.css /index.php/lan'
    for (const path of paths.split(' ')) assert.ok(!isAmbiguous(`a.test${path}`), path)
    assert.ok(!isAmbiguous('b.test.other.test'))
  })
})

describe("the frontend's rules", () => {
  const frontendWith = (settings: Partial<ProxyInput['settings']>): string =>
    render({ settings: { ...SETTINGS, ...settings } }).frontend

  test('drop the headers that fake an address or a path, and no others', () => {
    const rules = [...frontendWith({}).matchAll(/del-header '(.*)' -m reg( unless is_trusted)?/g)]
    const listPassed = (applied: typeof rules) =>
      Object.keys(ALL_HEADERS).filter((name) => !applied.some(([, regex]) => name.match(regex!)))
    assert.deepEqual(listPassed(rules), Object.keys(toHeaders(ORDINARY_HEADERS)))
    assert.deepEqual(
      listPassed(rules.filter(([, , sparesTrusted]) => !sparesTrusted)),
      Object.keys(toHeaders([...ADDRESS_HEADERS, ...ORDINARY_HEADERS])),
    )
  })

  test("take a visitor's address from a balancer only in the way that is set", () => {
    const sourcesOf = (via?: 'proxy-protocol' | 'x-forwarded-for') => {
      const rules = frontendWith(via ? { trustedProxies: { via, ranges: ['10.0.0.0/8'] } } : {})
      return [...new Set(rules.match(/trusted_peer src \S+|expect-proxy|fc_rcvd_proxy|hdr_ip/g))]
    }
    const trusted = 'trusted_peer src 10.0.0.0/8'
    assert.deepEqual(sourcesOf(), [])
    assert.deepEqual(sourcesOf('x-forwarded-for'), [trusted, 'hdr_ip'])
    assert.deepEqual(sourcesOf('proxy-protocol'), [trusted, 'expect-proxy', 'fc_rcvd_proxy'])
  })

  test('listen on IPv6 only if that is set', () => {
    assert.doesNotMatch(frontendWith({}), /bind :::/)
    assert.equal(frontendWith({ hasIpv6: true }).match(/bind :::/g)?.length, 2)
  })

  test('name a port in redirects only if it is not the standard one', () => {
    const rules = frontendWith({ ports: { http: 80, https: 8443 } })
    assert.deepEqual(rules.match(/\w+_port\) str\S+/g), ['https_port) str(:8443)'])
  })

  test('answer challenges only with an account', () => {
    assert.doesNotMatch(frontendWith({}), /acme-challenge/)
    assert.match(render({ thumbprint: 'abc' }).frontend, /\]\.abc if is_challenge/)
  })
})

describe('the list of certificates', () => {
  const listNames = (certificates: ProxyInput['certificates']) =>
    render({ certificates })
      .read('certificates.list')
      .map((line) => line.replace(/^\S+ /, ''))

  test("keeps a wildcard's certificate from the names that have their own", () => {
    const pair = issue('a.test')
    const names = ['*.a.test', 'a.test', 'x.a.test', 'x.y.a.test']
    assert.deepEqual(listNames(new Map(names.map((name) => [name, pair]))), [
      '*.a.test !x.a.test',
      ...names.slice(1),
    ])
  })

  test('notices a new chain for the same key, and the reverse', () => {
    const pair = issue('a.test')
    assert.deepEqual(listNames(new Map([['a.test', pair]])), ['a.test'])
    assert.deepEqual(listNames(new Map([['a.test', { ...pair, chain: '' }]])), [])
    assert.deepEqual(listNames(new Map([['a.test', pair]])), ['a.test'])
    assert.deepEqual(listNames(new Map([['a.test', { ...pair, key: '' }]])), [])
  })
})
