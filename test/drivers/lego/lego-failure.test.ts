import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readRateLimit } from '../../../src/drivers/acme/errors.ts'
import { adviseOnResolvers, describeLegoFailure } from '../../../src/drivers/lego/lego-failure.ts'

const ENVIRONMENT = { TOKEN: 'a"b c/d', TOKENS: 'a.org:first-token,b.org:second-token', TTL: '40' }

describe('a failure of lego', () => {
  test('is the last entry of its log, in one line', () => {
    const log = `2027/01/01 10:00:00 [INFO] acme: Preparing
2027/01/01 10:00:01 Could not obtain certificates:
\terror: one or more domains had a problem:
[a.org] 403:\n\x07no such zone\n`
    assert.equal(describeLegoFailure(log, ENVIRONMENT), '[a.org] 403: no such zone')
  })

  for (const [text, expected] of Object.entries({
    'bad a"b c/d': 'bad $TOKEN',
    '{"key":"a\\"b c/d"}': '{"key":"$TOKEN"}',
    'key=a%22b+c%2Fd': 'key=$TOKEN',
    'bad second-token': 'bad $TOKENS',
    'Get "https://me:pw@a.org/set?signature=1f": EOF': 'Get "https://...@a.org/set?...": EOF',
    'Authorization: Basic bWU6cHc=': 'Authorization: Basic ...',
  })) {
    test(`has no credentials: ${expected}`, () => {
      assert.equal(describeLegoFailure(text, ENVIRONMENT), expected)
    })
  }

  test('names the resolvers if a lookup has failed, and not otherwise', () => {
    for (const reason of [
      'cloudflare: could not find zone for domain "a.org"',
      'time limit exceeded: last error: NS ns.lan. returned NXDOMAIN for _acme-challenge.a.org.',
      'propagation: time limit exceeded: last error: DNS call error',
    ]) {
      assert.match(adviseOnResolvers(reason), /set x-serfnode\.acme_dns\.resolvers/)
      assert.match(
        adviseOnResolvers(reason, ['192.0.2.1']),
        /reach x-serfnode\.acme_dns\.resolvers/,
      )
    }
    assert.equal(adviseOnResolvers('cloudflare: some credentials information are missing'), '')
  })

  test('tells a rate limit, and its end', () => {
    const limit = 'acme: error: 429 :: urn:ietf:params:acme:error:rateLimited :: too many'
    const read = (reason: string) => readRateLimit(reason, Date.UTC(2027, 0, 1))
    assert.equal(read(`${limit}, retry after 2027-01-01 00:02:00 UTC: see`)?.retryAfterMs, 120_000)
    assert.deepEqual(read(limit), { type: 'rateLimited', retryAfterMs: undefined })
    assert.equal(read('hetzner: 429 rate limited'), undefined)
  })

  test('is shortened without leaving the start of a credential', () => {
    assert.match(describeLegoFailure(`${'x'.repeat(395)}first-token`, ENVIRONMENT), /x\$TOKE$/)
  })
})
