import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatAccessEntry } from '../../../src/cli/logs/print-access-log.ts'
import { createNameFilter, parseAccessLine } from '../../../src/operations/logs/access-log.ts'

test('a name selects its own requests, and a wildcard those of one more label', () => {
  const names = ['shop.test', 'SHOP.test', 'www.shop.test', 'a.b.shop.test', undefined]
  const select = (...texts: string[]) => names.filter((name) => createNameFilter(texts)(name))
  assert.deepEqual(select(), names)
  assert.deepEqual(select('https://Shop.test:8443/'), ['shop.test', 'SHOP.test'])
  assert.deepEqual(select('*.shop.test'), ['www.shop.test'])
  assert.throws(() => select('shop/web'), /takes the names of sites/)
})

test("the proxy's other lines are no entries", () => {
  for (const line of ['Proxy visitors stopped', '{"address":', '{"address":"a"}'])
    assert.equal(parseAccessLine(line), undefined)
})

test("a visitor's text cannot control the terminal", () => {
  const entry = parseAccessLine(
    String.raw`{"address":"192.0.2.1","name":"a\u001b[2J\nb","error":"SSL handshake failure","tls_error":"-"}`,
  )
  assert.ok(entry)
  const line = formatAccessEntry({ ...entry, time: '2027-01-15T08:00:02.114999999Z', host: 'h1' })
  assert.match(line, /^2027-01-15T08:00:02.114Z h1 192.0.2.1 failed a.*b SSL handshake failure$/)
  assert.ok(!line.includes('\u001b'))
})
