import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { listRefused, renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { readDeclaredRoutes } from '../../../src/operations/routes/read-routes.ts'
import { MAX_PAGE_BYTES } from '../../../src/spec/ingress/route-values.ts'
import { toInput, toRoute } from '../../network/ingress/inputs.ts'
import { snippet } from '../../support/docs.ts'
import { loadProject } from '../compose/load-project.ts'

const read = async (t: TestContext, keys: string, page?: string | Buffer) => {
  const folder = mkdtempSync(join(tmpdir(), 'route-options-'))
  t.after(() => rmSync(folder, { recursive: true }))
  if (page !== undefined) writeFileSync(join(folder, 'down.html'), page)
  const file = keys.startsWith('services:')
    ? keys
    : `services:\n  web:\n    image: app\n    x-serfnode:\n      ingress: { ${keys} }\n`
  return (await readDeclaredRoutes(await loadProject(file, { folder }), ['web'])).get('web')?.[0]
}

describe('an outage page', () => {
  const KEYS = 'url: a.test, outage_page: down.html'
  const PAGE = '<h1>Zurück</h1>\r\n'

  test('is read beside the Compose file, however it was saved', async (t) => {
    const utf16 = Buffer.from(`\ufeff${PAGE}`, 'utf16le')
    for (const saved of [PAGE, `\ufeff${PAGE}`, utf16, Buffer.from(utf16).swap16()])
      assert.equal((await read(t, KEYS, saved))?.outage_page, PAGE)
    assert.ok((await read(t, KEYS, 'x'.repeat(MAX_PAGE_BYTES)))?.outage_page)
  })

  test('is refused with its line and the cause', async (t) => {
    for (const [page, cause] of [
      [undefined, 'no such file'],
      [' \n', 'is empty'],
      [Buffer.from(PAGE, 'latin1'), 'save it as UTF-8'],
      ['ü'.repeat(MAX_PAGE_BYTES / 2 + 1), 'has 30002 bytes, and may have 30000'],
    ] as const)
      await assert.rejects(read(t, KEYS, page), new RegExp(`compose.yaml:5.*outage_page.*${cause}`))
  })
})

describe('the options of a route', () => {
  test('are those of the guide', async (t) => {
    const text = readFileSync(
      join(import.meta.dirname, '../../../docs/deploy/route-options.md'),
      'utf8',
    )
    const route = await read(t, /```yaml\n(.*?)```/s.exec(text)?.[1] ?? '', 'page')
    assert.deepEqual(
      [route?.outage_page, route?.sticky, route?.response_headers],
      ['page', true, { 'X-Frame-Options': 'DENY' }],
    )
    const grpc = snippet('deploy/route-options.md', 'gRPC, and apps with TLS', 'yaml')
    assert.equal((await read(t, grpc.replace('  api:', '  web:')))?.protocol, 'h2c')
  })

  test('store nothing for a default, which an older host would not know', async (t) => {
    const keys = 'url: a.test, sticky: false, protocol: http, response_headers: {}, outage_page: ""'
    assert.deepEqual(await read(t, keys), { scheme: 'https', name: 'a.test', path: '' })
  })

  test('take a header on several lines, or as a number', async (t) => {
    const route = await read(
      t,
      String.raw`url: a.test, response_headers: { A: "b;\r\n  c\n", X-Xss-Protection: 0 }`,
    )
    assert.deepEqual(route?.response_headers, { A: 'b; c', 'X-Xss-Protection': '0' })
  })

  test('are refused with the cause', async (t) => {
    const many = Array.from({ length: 31 }, (_, n) => `H${n}: a`)
    for (const [keys, cause] of [
      ['url: "http://a.test", hsts: true', /http:\/\/ cannot have it/],
      ['url: a.test, protocol: grpc', /h2c for gRPC/],
      ['url: a.test, response_headers: { Content-Length: 1 }', /only the app and the proxy/],
      ['url: a.test, response_headers: { "a b": 1 }', /a header that a route may set/],
      ['url: a.test, response_headers: { A: hunterü }', /^(?!.*hunter).*ASCII/s],
      [`url: a.test, response_headers: { ${many} }`, /up to 30 headers/],
      [`url: a.test, response_headers: { A: ${'x'.repeat(8_000)} }`, /8000 characters/],
    ] as const)
      await assert.rejects(read(t, keys), cause)
  })

  test('of a damaged record never reach the configuration', () => {
    for (const keys of [
      { response_headers: { 'A\n  bind :22': 'b' } },
      { response_headers: { A: 'b\r\nSet-Cookie: c' } },
      { response_headers: { 'Transfer-Encoding': 'b' } },
      { response_headers: { A: 'x'.repeat(9_000) } },
      { outage_page: 'x'.repeat(MAX_PAGE_BYTES + 1) },
      { protocol: 'h2c\n  bind :22' as never },
      { sticky: true, replicas: [{ slot: '1\n  bind :22', address: '10.0.0.1' }] },
      { sticky: true, replicas: [{ slot: '1', address: '10.0.0.1\n  bind :22' }] },
    ]) {
      const hairpins = [{ source: '10.0.0.1', hostAddress: ') bind :22', isTrusted: true }]
      const input = toInput({ routes: [toRoute('a.test', keys as object)], hairpins })
      assert.deepEqual(listRefused(input), ['a route of a.test is invalid'])
      assert.doesNotMatch(renderProxyBundle(input), /bind :22|server router|src 10\.0\.0\.1/)
    }
  })
})
