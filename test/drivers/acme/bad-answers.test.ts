// @test tier=fast needs=openssl
import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { checkChain } from '../../../src/drivers/acme/chain.ts'
import { connectAcme } from '../../../src/drivers/acme/client.ts'
import { orderCertificate } from '../../../src/drivers/acme/order.ts'
import { createKeyPem } from '../../../src/lib/jws.ts'
import { createLeafPem } from '../../../src/lib/x509.ts'
import { writeServerCertificate } from '../../support/pebble.ts'

type Answer = (response: ServerResponse) => void

/** Renews at an authority that answers each POST like this. */
const renewAt = async (t: TestContext, answer: Answer, timeoutMs = 30_000) => {
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-acme-'))
  t.after(() => rm(folder, { recursive: true }))
  const pair = await writeServerCertificate(folder, '127.0.0.1')
  const server = createServer(pair, ({ method }, response) => {
    response.setHeader('replay-nonce', 'n').setHeader('location', url)
    if (method === 'POST') answer(response)
    else
      response.end(
        JSON.stringify({ newNonce: url, newAccount: url, newOrder: url, renewalInfo: url }),
      )
  })
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url: string = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const client = await connectAcme({ directory: url, ca: pair.cert, timeoutMs, signal: t.signal })
  const account = { key: createPrivateKey(createKeyPem()), kid: url }
  return orderCertificate(client, account, {
    name: 'a.test',
    csr: Buffer.alloc(0),
    replaces: 'a.b',
  })
}

const problem =
  (status: number, type: string, headers = {}): Answer =>
  (response) =>
    response
      .writeHead(status, headers)
      .end(JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail: 'two\n\x07lines' }))

const PLAIN_ORDER = JSON.stringify({
  status: 'ready',
  authorizations: [],
  finalize: 'http://127.0.0.1/',
})

const BAD_ANSWERS: Record<string, [Answer, RegExp]> = {
  'a web page': [(response) => response.end('<html>'), /no valid order/],
  'a URL without TLS': [(response) => response.end(PLAIN_ORDER), /no valid order/],
  'a redirect': [(response) => response.writeHead(302).end(), /answered 302$/],
  'a huge answer': [(response) => response.end(Buffer.alloc(70_000)), /more than 65536 bytes/],
  'the refusal of every nonce': [problem(400, 'badNonce'), /answered 400: two lines$/],
}

describe('the ACME client', () => {
  for (const [title, [answer, expected]] of Object.entries(BAD_ANSWERS))
    test(`gives up at ${title}`, (t) => assert.rejects(renewAt(t, answer), expected))

  test('gives up at an answer that never ends', (t) =>
    assert.rejects(
      renewAt(t, (response) => response.write('{'), 500),
      { code: 'timeout' },
    ))

  for (const retryAfter of ['120', new Date(1e12 + 120_000).toUTCString()]) {
    test(`passes on Retry-After: ${retryAfter}, and does not ask again`, async (t) => {
      const answer = t.mock.fn(
        problem(429, 'rateLimited', {
          'retry-after': retryAfter,
          date: new Date(1e12).toUTCString(),
        }),
      )
      await assert.rejects(renewAt(t, answer), {
        facts: { type: 'rateLimited', status: 429, retryAfterMs: 120_000 },
      })
      assert.equal(answer.mock.callCount(), 1)
    })
  }

  test('takes only a current certificate for its name and key, and no other text', () => {
    const wanted = { name: 'a.test', key: createKeyPem(), nowMs: 1e12 }
    const key = createPrivateKey(wanted.key)
    const leaf = createLeafPem(key, 'a.test', key, { notBeforeMs: 1e12, notAfterMs: 2e12 })
    assert.equal(checkChain(`note\n${leaf}${createKeyPem()}`, wanted), leaf)
    assert.throws(() => checkChain(leaf, { ...wanted, name: 'b.test' }), /another name/)
    assert.throws(() => checkChain(leaf, { ...wanted, key: createKeyPem() }), /another key/)
    assert.throws(() => checkChain(leaf, { ...wanted, nowMs: 2e12 }), /expired/)
    assert.throws(() => checkChain(leaf + leaf.replace('MII', 'AAA'), wanted), /damaged/)
    assert.throws(() => checkChain(leaf.repeat(50), wanted), /too large/)
  })
})
