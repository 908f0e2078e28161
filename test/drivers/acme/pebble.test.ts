// @test tier=fast needs=docker,pebble
import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { checkChain } from '../../../src/drivers/acme/chain.ts'
import { type AcmeClient, connectAcme } from '../../../src/drivers/acme/client.ts'
import { AcmeError } from '../../../src/drivers/acme/errors.ts'
import { orderCertificate } from '../../../src/drivers/acme/order.ts'
import { findTargets } from '../../../src/drivers/acme/targets.ts'
import { createKeyPem, toThumbprint } from '../../../src/lib/jws.ts'
import { createCsr, readAriId } from '../../../src/lib/x509.ts'
import { readValidity } from '../../../src/scheduler/ingress/certificates.ts'
import { docker } from '../../support/docker.ts'
import { untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'

describe('the ACME client, with a Pebble that rejects one nonce in five', () => {
  const [accountKey, { signal }] = [createKeyPem(), new AbortController()]
  const site = createServer(({ url = '' }, response) =>
    response.end(`${url.split('/').pop()}.${toThumbprint(accountKey)}`),
  )
  let pebble: Pebble
  let client: AcmeClient

  const order = async (name: string, { replaces = '', account = accountKey } = {}) => {
    const key = createKeyPem()
    const request = { name, csr: createCsr(createPrivateKey(key), name), replaces }
    const text = await orderCertificate(client, await client.openAccount(account), request)
    return { key, chain: checkChain(text, { name, key, nowMs: Date.now() }) }
  }
  /** The code, the authority's type, and where DNS points. */
  const failureOf = async (name: string, account = accountKey) => {
    const error = await order(name, { account }).catch((caught: unknown) => caught)
    assert.ok(error instanceof AcmeError, String(error))
    const resolver = new Resolver()
    resolver.setServers([pebble.resolver])
    return [error.code, error.facts.type, await findTargets(name, error, resolver)]
  }

  before(async () => {
    await once(site.listen(0, '127.0.0.1'), 'listening')
    const httpPort = (site.address() as AddressInfo).port
    pebble = await startPebble({ httpPort, env: { PEBBLE_WFE_NONCEREJECT: '20' } })
    await pebble.point('shop.test', '127.0.0.1')
    client = await connectAcme({ ...pebble, signal })
  })
  after(() => {
    site.close()
    return pebble?.close()
  })

  test('learns when to renew, and renews also a certificate that was replaced already', async () => {
    const first = await order('shop.test')
    const replaces = readAriId(first.chain)!
    const { start, end, retryAfterMs } = (await client.readRenewalWindow(replaces))!
    assert.deepEqual(
      [start > Date.now(), end < readValidity(first).notAfter, retryAfterMs],
      [true, true, 6 * 3_600_000],
    )
    await order('shop.test', { replaces })
    await untilMatch(pebble.log, /is a replacement of/)
    await order('shop.test', { replaces })
  })

  test('revokes a certificate with its own key, also twice', async () => {
    const pair = await order('shop.test')
    assert.equal(await pebble.isRevoked(pair.chain), false)
    await client.revoke(pair)
    await client.revoke(pair)
    assert.equal(await pebble.isRevoked(pair.chain), true)
  })

  test("changes an account's key and its address", async () => {
    const [oldKey, newKey] = [createKeyPem(), createKeyPem()]
    const { kid } = await client.openAccount(oldKey, 'a@shop.test')
    await client.changeKey((await client.findAccount(oldKey))!, newKey)
    assert.equal(await client.findAccount(oldKey), undefined)
    const account = await client.openAccount(newKey, 'b@shop.test')
    assert.match((await client.post(account, kid!)).text, /mailto:b@shop\.test/)
  })

  test('tells a missing record, a closed port and a wrong answer apart', async () => {
    await pebble.point('closed.test', '127.0.0.2')
    assert.deepEqual((await failureOf('missing.test')).toSpliced(1, 1), ['validation', []])
    assert.deepEqual(await failureOf('closed.test'), ['validation', 'connection', ['127.0.0.2']])
    assert.deepEqual(await failureOf('shop.test', createKeyPem()), [
      'validation',
      'unauthorized',
      ['127.0.0.1'],
    ])
  })

  test('refuses the authority without acme_ca', () =>
    assert.rejects(connectAcme({ directory: pebble.directory, signal }), { code: 'untrusted' }))

  test("trusts the roots of Let's Encrypt in the image", async () => {
    const script = `require('tls').getCACertificates('default').map((pem) => new (require('crypto').X509Certificate)(pem).subject).join()`
    const roots = await docker(
      'run',
      '--rm',
      '--network=none',
      '--entrypoint=node',
      IMAGE,
      '-p',
      script,
    )
    for (const root of [/ISRG Root X1/, /ISRG Root X2/]) assert.match(roots, root)
  })
})
