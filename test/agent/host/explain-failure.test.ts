import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { explainFailure } from '../../../src/agent/host/certificates/explain-failure.ts'
import { AcmeError } from '../../../src/drivers/acme/errors.ts'
import { toOrderError } from '../../../src/runtime/ingress/lego.ts'

const explain = (type: string, addresses?: string[], detail = 'detail') =>
  explainFailure(new AcmeError('validation', detail, { facts: { type } }), {
    name: 'a.org',
    orderer: 'h1',
    addresses,
    hosts: [
      { name: 'h1', address: '10.0.0.1', state: 'current' },
      { name: 'h2', address: '10.0.0.2', state: 'unreachable' },
      { name: 'h3', address: '10.0.0.3', state: 'failed' },
      ...[
        { public_address: '2001:DB8:0::4', 'serfnode.ssh': 'root@203.0.113.4' },
        { 'serfnode.ssh': '[2001:db8::5]:2222', public_address: 'not an address' },
        { 'serfnode.ssh': 'ops@203.0.113.6:2206' },
        { 'serfnode.ssh': 'ops@203.0.113.6:2207' },
      ].map((labels, index) => ({
        name: `h${index + 4}`,
        address: undefined,
        state: 'unreachable' as const,
        labels: labels as Record<string, string>,
      })),
    ],
    settings: { ports: { http: 8080, https: 8443 }, floatingAddress: '10.0.0.50' },
  })

const CASES: [type: string, addresses: string[] | undefined, cause: string][] = [
  ['dns', [], 'a.org has no DNS record'],
  ['dns', ['10.0.0.1'], 'check its public DNS records'],
  ['connection', ['10.0.0.1'], 'h1 at 10.0.0.1, but port 80 is closed .* to port 8080'],
  ['connection', ['10.0.0.1', '10.0.0.2'], 'points to h2 at 10.0.0.2, which is down'],
  ['connection', ['10.0.0.3'], 'whose proxy does not work'],
  ['connection', ['2001:db8::9', '10.0.0.2'], 'a.org points to h2 at 10.0.0.2'],
  ['connection', ['2001:db8::4'], 'h4 at 2001:db8::4, which is down'],
  ['connection', ['203.0.113.4'], 'h4 at 203.0.113.4, which is down'],
  ['connection', ['2001:db8::5'], 'h5 at 2001:db8::5, which is down'],
  ['connection', ['203.0.113.6'], '203.0.113.6, which is not known as a host'],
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

  test('has the command for a setting as a step', () => {
    const { reason, steps } = explain('invalidContact')
    assert.doesNotMatch(reason, /serfnode/)
    assert.equal(steps?.[0]?.command, 'serfnode host set acme_email=ADDRESS')
  })

  test('says that a working host is closed to a part of the world, if another location got through', () =>
    assert.match(
      explain('connection', ['10.0.0.1'], 'During secondary validation: Timeout').reason,
      /h1 at 10.0.0.1, but only some .* all countries/,
    ))

  test('asks for a pause after a rate limit that lego has met, and after no other of its failures', () =>
    assert.deepEqual(
      ['urn:ietf:params:acme:error:rateLimited', 'no token'].map(
        (reason) => explainFailure(toOrderError('DNS-01', reason), {} as never).retryAfterMs,
      ),
      [3_600_000, undefined],
    ))

  test('asks for a pause of an hour after a rate limit without Retry-After', () =>
    assert.deepEqual(
      ['rateLimited', 'caa'].map((type) => explain(type).retryAfterMs),
      [3_600_000, undefined],
    ))
})
