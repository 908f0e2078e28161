import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { describeLegoFailure } from '../../../src/runtime/ingress/lego-failure.ts'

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

  test('is shortened without leaving the start of a credential', () => {
    assert.match(describeLegoFailure(`${'x'.repeat(395)}first-token`, ENVIRONMENT), /x\$TOKE$/)
  })
})
