import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { clusterId, newSecret } from '../../../src/cluster/secret/secret.ts'
import { decodeToken, encodeToken } from '../../../src/cluster/secret/token.ts'

const secret = Buffer.from('0123456789abcdef0123456789abcdef')
const seeds = [
  { address: '10.0.0.1:7946' },
  { address: 'db-1.example.org:7946', peer_port: 7950 },
  { address: '[fd00::1]:7946' },
]
const token = encodeToken({ secret, epoch: 12, seeds })
const [, id = '', key = ''] = /^SN1-(\w{16})-(.{43})-/.exec(token) ?? []

const decodeError = (text: string): string => {
  try {
    decodeToken(text)
  } catch (error) {
    return (error as Error).message
  }
  return 'none'
}
/** Replaces the character at `index` with another of the same kind. */
const mistype = (text: string, index: number): string =>
  `${text.slice(0, index)}${text[index] === '1' ? '2' : '1'}${text.slice(index + 1)}`

describe('a join token', () => {
  test('round-trips the secret, the key epoch and the seeds', () => {
    assert.deepEqual(decodeToken(token), { secret, epoch: 12, seeds })
    const bare = { secret: newSecret().secret, epoch: 0, seeds: [] }
    assert.deepEqual(decodeToken(`  ${encodeToken(bare)}\n`), bare)
  })

  test('starts with the cluster id, followed by the secret', () => {
    assert.equal(id, clusterId(secret))
    assert.equal(key, secret.toString('base64url'))
  })

  test('in the first format, without a key epoch, has key epoch 0', () => {
    const old =
      'SN1-1aa0df53aee43812-BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc-10.0.0.1:7946+3-host:7946-'
    const encoded = encodeToken({
      secret: Buffer.alloc(32, 7),
      epoch: 0,
      seeds: [{ address: '10.0.0.1:7946' }, { address: '3-host:7946' }],
    })
    assert.equal(encoded.slice(0, -8), old)
    assert.equal(decodeToken(encoded).epoch, 0)
  })

  test('is refused if any character is changed or missing, without quoting the secret', () => {
    for (let index = 0; index < token.length; index++) {
      const other = token[index] === 'x' ? 'y' : 'x'
      for (const wrong of [
        token.slice(0, index) + other + token.slice(index + 1),
        token.slice(0, index) + token.slice(index + 1),
      ]) {
        const message = decodeError(wrong)
        assert.match(message, /^join token: .*serfnode token$/, wrong)
        assert.ok(!message.includes(key.slice(0, 8)) && !message.includes(key.slice(-8)), message)
      }
    }
  })

  test('that is truncated says in which part, at every length', () => {
    const secretAt = 4 + 16 + 1
    const seedsAt = secretAt + 43 + 1
    const expected = (length: number): RegExp => {
      if (length < 4) return /its beginning, SN1-, is missing/
      if (length === 4 + 16 || length === secretAt) return /truncated after its cluster id/
      if (length < secretAt) return /truncated in its cluster id \(\d+ of 16 characters\)/
      if (length === secretAt + 43) return /truncated after its secret/
      if (length < secretAt + 43) return /truncated in its secret \(\d+ of 43 characters\)/
      if (length < seedsAt) return /truncated after its secret/
      // At one length, the seed `db-1` looks like the start of a checksum.
      return length < token.length - 8
        ? /truncated in its (seeds|checksum)|checksum is (missing|wrong)/
        : /truncated in its checksum \(\d of 8 characters\)/
    }
    for (let length = 0; length < token.length; length++) {
      assert.match(decodeError(token.slice(0, length)), expected(length), `${length}`)
    }
  })

  test('that is mistyped says in which part', () => {
    const sumAt = token.length - 8
    const cases: [string, RegExp][] = [
      [mistype(token, 7), /its cluster id is mistyped/],
      [mistype(token, 30), /its secret is mistyped/],
      [mistype(token, 4 + 16 + 1 + 42), /its secret is mistyped/],
      [mistype(token, token.indexOf('@') - 1), /its seeds are mistyped/],
      [mistype(token, token.indexOf('10.0.0.1') + 3), /its seeds are mistyped/],
      [mistype(token, sumAt + 3), /its checksum is mistyped/],
      [token.replace('SN1-', 'SN2-'), /only tokens that begin with SN1- are supported/],
      [token.replace('SN1-', 'SN1-g'), /its cluster id is wrong/],
      [token.replace(key, `${key}x`), /its secret does not have 43 characters/],
      [token.replace(key, key.slice(1)), /its secret does not have 43 characters/],
      [token.replace(key, `*${key.slice(1)}`), /its secret has an invalid character/],
      [token.replace('10.0', '10/0'), /its seeds have an invalid character/],
      [`${token}0`, /checksum is missing or followed by other text/],
      ['', /its beginning, SN1-, is missing/],
    ]
    for (const [text, expected] of cases) assert.match(decodeError(text), expected, text)
  })

  test('whose parts are valid but do not belong together is refused', () => {
    const other = encodeToken({ secret: newSecret().secret, epoch: 12, seeds })
    const mixed = `${token.slice(0, 21)}${other.slice(21)}`
    assert.match(decodeError(mixed), /its secret is mistyped/)
  })
})
