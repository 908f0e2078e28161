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

const faultOf = (text: string): string => {
  try {
    decodeToken(text)
  } catch (error) {
    return (error as Error).message
  }
  return 'none'
}
/** Another character than the one at `at`, of the same kind. */
const slip = (text: string, at: number): string =>
  `${text.slice(0, at)}${text[at] === '1' ? '2' : '1'}${text.slice(at + 1)}`

describe('a join token', () => {
  test('gives back the secret, the epoch and the seeds it was made of', () => {
    assert.deepEqual(decodeToken(token), { secret, epoch: 12, seeds })
    const bare = { secret: newSecret().secret, epoch: 0, seeds: [] }
    assert.deepEqual(decodeToken(`  ${encodeToken(bare)}\n`), bare)
  })

  test('names its cluster and reveals nothing else in front', () => {
    assert.equal(id, clusterId(secret))
    assert.equal(key, secret.toString('base64url'))
  })

  test('of the first version, which knew no epochs, is one of epoch 0', () => {
    const old =
      'SN1-1aa0df53aee43812-BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc-10.0.0.1:7946+3-host:7946-'
    const made = encodeToken({
      secret: Buffer.alloc(32, 7),
      epoch: 0,
      seeds: [{ address: '10.0.0.1:7946' }, { address: '3-host:7946' }],
    })
    assert.equal(made.slice(0, -8), old)
    assert.equal(decodeToken(made).epoch, 0)
  })

  test('is refused at any single changed or missing character, without repeating the secret', () => {
    for (let at = 0; at < token.length; at++) {
      const other = token[at] === 'x' ? 'y' : 'x'
      for (const wrong of [
        token.slice(0, at) + other + token.slice(at + 1),
        token.slice(0, at) + token.slice(at + 1),
      ]) {
        const fault = faultOf(wrong)
        assert.match(fault, /^join token: .*serfnode token$/, wrong)
        assert.ok(!fault.includes(key.slice(0, 8)) && !fault.includes(key.slice(-8)), fault)
      }
    }
  })

  test('that is cut short says in which part, wherever it is cut', () => {
    const secretAt = 4 + 16 + 1
    const seedsAt = secretAt + 43 + 1
    const expected = (length: number): RegExp => {
      if (length < 4) return /its beginning, SN1-, is missing/
      if (length === 4 + 16 || length === secretAt) return /cut short after its cluster id/
      if (length < secretAt) return /cut short in its cluster id \(\d+ of 16 characters\)/
      if (length === secretAt + 43) return /cut short after its secret/
      if (length < secretAt + 43) return /cut short in its secret \(\d+ of 43 characters\)/
      if (length < seedsAt) return /cut short after its secret/
      // The seed `db-1` looks like the beginning of a checksum for one moment.
      return length < token.length - 8
        ? /cut short in its (seeds|checksum)|checksum is (missing|wrong)/
        : /cut short in its checksum \(\d of 8 characters\)/
    }
    for (let length = 0; length < token.length; length++) {
      assert.match(faultOf(token.slice(0, length)), expected(length), `${length}`)
    }
  })

  test('that is mistyped says in which part', () => {
    const sumAt = token.length - 8
    const cases: [string, RegExp][] = [
      [slip(token, 7), /its cluster id is mistyped/],
      [slip(token, 30), /its secret is mistyped/],
      [slip(token, 4 + 16 + 1 + 42), /its secret is mistyped/],
      [slip(token, token.indexOf('@') - 1), /its seeds are mistyped/],
      [slip(token, token.indexOf('10.0.0.1') + 3), /its seeds are mistyped/],
      [slip(token, sumAt + 3), /its checksum is mistyped/],
      [token.replace('SN1-', 'SN2-'), /only tokens that begin with SN1- are supported/],
      [token.replace('SN1-', 'SN1-g'), /its cluster id is wrong/],
      [token.replace(key, `${key}x`), /its secret does not have 43 characters/],
      [token.replace(key, key.slice(1)), /its secret does not have 43 characters/],
      [token.replace(key, `*${key.slice(1)}`), /its secret has an invalid character/],
      [token.replace('10.0', '10/0'), /its seeds have an invalid character/],
      [`${token}0`, /checksum is missing, or something is added/],
      ['', /its beginning, SN1-, is missing/],
    ]
    for (const [text, expected] of cases) assert.match(faultOf(text), expected, text)
  })

  test('whose parts are whole but do not belong together is refused', () => {
    const other = encodeToken({ secret: newSecret().secret, epoch: 12, seeds })
    const mixed = `${token.slice(0, 21)}${other.slice(21)}`
    assert.match(faultOf(mixed), /its secret is mistyped/)
  })
})
