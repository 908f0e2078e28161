import assert from 'node:assert/strict'
import { createPrivateKey, generateKeyPairSync } from 'node:crypto'
import { describe, test } from 'node:test'
import {
  findCertificateProblem,
  parseOwnCertificate,
} from '../../../src/spec/ingress/own-certificate.ts'
import { parseRouteUsers } from '../../../src/spec/ingress/route-users.ts'
import { ecKey, HASHES, issue } from './secrets.ts'

const problemOf = (parsed: object): string => ('problem' in parsed ? String(parsed.problem) : '')
const rsaKey = (modulusLength: number) => generateKeyPairSync('rsa', { modulusLength }).privateKey

describe("a user's certificate", () => {
  const { leaf, root, key, file } = issue('a.test')
  const asSec1 = (options = {}) =>
    String(createPrivateKey(key).export({ format: 'pem', type: 'sec1', ...options }))

  test('is stored in one form, however it was saved', () => {
    for (const text of [
      key + root + leaf,
      leaf + file,
      `Bag Attributes\n  localKeyID: 01\n${leaf}subject=CN=a\n${root}${asSec1()}`,
      issue('b.test').root + file,
      leaf.trim() + root.trim() + key.trim(),
      ...['\r\n', '\r', ' ', '\n  ', '\\n'].map((end) => `\ufeff${file.replaceAll('\n', end)}`),
    ])
      assert.deepEqual(parseOwnCertificate(text), { chain: leaf + root, key })
  })

  test('may have a key of RSA-2048 or P-384', () => {
    for (const other of [rsaKey(2048), ecKey('P-384')])
      assert.equal(problemOf(parseOwnCertificate(issue('a.test', { key: other }).file)), '')
  })

  test('is refused with the cause', () => {
    const encrypted = { cipher: 'aes-128-cbc', passphrase: 'word' }
    for (const [text, reason] of [
      [key, /no certificate/],
      [leaf, /no private key/],
      [leaf + issue('a.test').key, /belongs to none/],
      [file + issue('a.test').key, /several private keys/],
      [leaf + asSec1(encrypted), /encrypted/],
      [leaf + asSec1({ ...encrypted, type: 'pkcs8' }), /encrypted/],
      [key + leaf + root.slice(0, 200), /damaged/],
      [file.repeat(100), /64 KiB/],
      [issue('a.test', { key: rsaKey(1024) }).file, /weak/],
      [issue('a.test', { key: ecKey('secp256k1') }).file, /unusual/],
    ] as const)
      assert.match(problemOf(parseOwnCertificate(text)), reason)
  })

  test('counts while it is valid, and a wildcard for exactly one label', () => {
    const chain = issue('*.a.test', { notBeforeMs: 1e9, notAfterMs: 2e9 }).leaf
    const check = (name: string, nowMs = 1.5e9) =>
      findCertificateProblem({ chain, key }, [name], nowMs) ?? ''
    assert.equal(check('b.a.test') + check('*.a.test'), '')
    for (const name of ['a.test', 'c.b.a.test', '*.b.a.test']) assert.match(check(name), /but not/)
    assert.match(check('b.a.test', 2e9), /expired/)
    assert.match(check('b.a.test', 0), /not valid before/)
  })
})

describe('the users of basic_auth', () => {
  test('may have comments, blank lines and any line ends', () => {
    const users = Object.entries(HASHES).map(([name, hash]) => ({ name, hash }))
    const lines = ['\ufeff# staff', '', ...users.map(({ name, hash }) => ` ${name}:${hash} `)]
    for (const end of ['\n', '\r\n', '\r'])
      assert.deepEqual(parseRouteUsers(lines.join(end)), users)
  })

  test('are refused with the line, which is not quoted', () => {
    const many = Array.from({ length: 51 }, (_, index) => `u${index}:${HASHES.bcrypt}`)
    for (const [text, reason] of [
      ['# nobody', /no user/],
      ['\nhunter', /line 2 is not NAME:HASH/],
      ['ann:$apr1$V7DHTuyu$P7Z0qaSARpqgedJGU0Izf0', /htpasswd -nB/],
      [`ann:${HASHES.bcrypt.replace('05', '14')}`, /cost of up to 12/],
      [`a hunter:${HASHES.bcrypt}`, /invalid name/],
      [`${many[0]}\n${many[0]}`, /line 2 repeats/],
      [many.join('\n'), /more than 50/],
    ] as const) {
      assert.match(problemOf(parseRouteUsers(text)), reason)
      assert.doesNotMatch(problemOf(parseRouteUsers(text)), /hunter|abcdefgh|V7DH/)
    }
  })
})
