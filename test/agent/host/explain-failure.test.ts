import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { explainFailure } from '../../../src/agent/host/certificates/explain-failure.ts'
import { AcmeError } from '../../../src/drivers/acme/errors.ts'

const explain = (type: string, addresses?: string[]) =>
  explainFailure(new AcmeError('validation', 'detail', { facts: { type } }), {
    name: 'a.org',
    orderer: 'h1',
    addresses,
    hosts: [
      { name: 'h1', address: '10.0.0.1', state: 'current' },
      { name: 'h2', address: '10.0.0.2', state: 'unreachable' },
      { name: 'h3', address: '10.0.0.3', state: 'failed' },
    ],
    settings: { ports: { http: 8080, https: 8443 }, floatingAddress: '10.0.0.50' },
  })

const CASES: [type: string, addresses: string[] | undefined, cause: string][] = [
  ['dns', [], 'a.org has no DNS record'],
  ['dns', ['10.0.0.1'], 'check its public DNS records'],
  ['connection', ['10.0.0.1'], 'h1 at 10.0.0.1, but port 80 is closed .* to port 8080'],
  ['connection', ['10.0.0.1', '10.0.0.2'], 'points to h2 at 10.0.0.2, which is down'],
  ['connection', ['10.0.0.3'], 'whose proxy does not work'],
  ['connection', undefined, 'check the DNS records of a.org'],
  ['unauthorized', ['192.0.2.1'], '192.0.2.1, which is not known as a host'],
  ['unauthorized', ['10.0.0.50'], 'the floating address 10.0.0.50, but something else answers'],
  ['caa', ['10.0.0.1'], 'a CAA record of a.org'],
  ['rateLimited', undefined, 'a rate limit'],
]

describe('the reason of a failed order', () => {
  for (const [type, addresses, cause] of CASES)
    test(`says: ${cause}`, () =>
      assert.match(explain(type, addresses).reason, new RegExp(`${cause}.* \\(detail\\)$`)))

  test('asks for a pause of an hour after a rate limit without Retry-After', () =>
    assert.deepEqual(
      ['rateLimited', 'caa'].map((type) => explain(type).retryAfterMs),
      [3_600_000, undefined],
    ))
})
