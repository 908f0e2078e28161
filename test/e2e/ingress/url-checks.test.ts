// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { issue } from '../../network/ingress/inputs.ts'
import { echoing } from '../../support/ingress.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { SHOP_FILE } from '../../support/lab/shop.ts'

/** One kind of app at each port. */
const APPS = `
process.on('SIGTERM', () => process.exit(0))
const http = require('http'), ok = (_, response) => response.end('ok')
const answer = (port, decide) => http.createServer((request, response) => response.writeHead(...decide(request)).end()).listen(port)
require('https').createServer({ cert: process.env.CHAIN, key: process.env.KEY }, ok).listen(3001)
require('http2').createServer(ok).listen(3002)
answer(3003, ({ url }) => [url === '/' ? 200 : 404])
answer(3004, ({ url, headers }) => [302, { location: 'https://' + headers.host + url }])
answer(3005, () => [302, { location: 'http://localhost:3005/login' }])
answer(3006, () => [500])
answer(3007, () => [404])
answer(3008, ({ headers }) => headers.cookie ? [200] : [302, { location: '/', 'set-cookie': 'seen=1' }])
answer(3009, () => [400])`

const FINE = [
  { url: 'api.test/v1', port: 3007 },
  { url: 'cookie.test', port: 3008, redirect_from: 'www.cookie.test' },
  { url: '*.any.test', port: 3003 },
]

describe('the URLs that up prints', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const { chain, key } = issue('inner.test')

  const up = async (routes: object[], more = {}, ...flags: string[]) => {
    const web = {
      ...echoing('', routes),
      entrypoint: ['node', '-e', APPS],
      environment: { CHAIN: chain, KEY: key },
      ...more,
    }
    await host.write(SHOP_FILE, JSON.stringify({ services: { web } }))
    const { code, stdout, stderr } = await commandOn(host, ['up', '-f', SHOP_FILE, ...flags], {
      HOME: '/srv/home/root',
      TMPDIR: '/srv',
    })
    assert.equal(code, 0, stderr)
    const warnings = stderr.match(/(?<=^warning: ).*(?:\.test|every URL).*/gm) ?? []
    return { stdout, urls: stdout.match(/(?<=\/\/)\S+\.test\S*/g), warnings }
  }

  before(async () => {
    lab = await openLab({ hosts: 1 })
    host = lab.host('h1')
  })
  after(() => lab?.close())

  test('are only those that can work, and a warning has the cause and the key for each other', async () => {
    const { urls, warnings } = await up([
      ...FINE,
      { url: 'a.test', port: 3001 },
      { url: 'b.test', port: 3002, allow: '198.51.100.1' },
      { url: 'http://c.test', port: 3003, protocol: 'https' },
      { url: 'd.test/app', port: 3003 },
      { url: 'e.test', port: 3004 },
      { url: 'f.test', port: 3005 },
      { url: 'g.test', port: 3006 },
      { url: 'h.test', port: 3009 },
    ])
    assert.deepEqual(warnings, [
      'http://c.test does not work: web speaks plain HTTP/1.1 at port 3003; remove protocol from the route',
      'https://a.test does not work: web speaks TLS at port 3001; set in the route: protocol: https',
      'https://b.test does not work: web speaks only HTTP/2 at port 3002; set in the route: protocol: h2c',
      'https://d.test/app does not work: web serves /, but not /app; set in the route: strip_path: true',
      'https://e.test does not work: web redirects in a loop; make it trust the header X-Forwarded-Proto, or give the route its TLS port and protocol: https',
      "https://f.test does not work: web redirects to http://localhost:3005, which is not the route's; set the app's public URL to that of the route",
      'https://g.test does not work: the answer is 500; see: serfnode logs shop/web',
      'https://h.test may not work: web answers 400; if it has a list of allowed hosts, add h.test',
    ])
    assert.deepEqual(urls, [
      '*.any.test',
      'api.test/v1',
      'cookie.test',
      'h.test',
      'www.cookie.test',
    ])
  })

  test('include the others once that advice is followed', async () => {
    const { urls, warnings } = await up([
      { url: 'a.test', port: 3001, protocol: 'https' },
      { url: 'b.test', port: 3002, allow: '198.51.100.1', protocol: 'h2c' },
      { url: 'http://c.test', port: 3003 },
      { url: 'd.test/app', port: 3003, strip_path: true },
    ])
    assert.deepEqual([urls, warnings], [['c.test', 'a.test', 'b.test', 'd.test/app'], []])
  })

  test('have their problem in JSON, and a published port gets a warning too', async () => {
    const { stdout, warnings } = await up(
      [{ url: 'e.test', port: 3004 }],
      { ports: ['8080:3004'] },
      '--json',
    )
    assert.equal(JSON.parse(stdout)[0].urls[0].problem, 'web redirects in a loop')
    assert.match(
      warnings[0] ?? '',
      /^web also serves https:\/\/e\.test in plain HTTP, at a port of every host/,
    )
  })
})
