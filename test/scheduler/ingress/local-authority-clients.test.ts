// @test tier=fast needs=openssl,curl
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { createCsr, readAriId, toPem } from '../../../src/lib/x509.ts'
import {
  ensureLocalAuthority,
  issueLocalCertificate,
} from '../../../src/scheduler/ingress/local-authority.ts'
import { createMemoryTable } from '../../host/fixtures.ts'

const SECRET = { id: 'first', wasReplaced: false }
const LONG_NAME = `${'a'.repeat(60)}.shop.internal`

describe('the local authority, for OpenSSL and curl', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'serfnode-authority-'))
  const table = createMemoryTable()
  const { root, key } = ensureLocalAuthority(table, SECRET)
  writeFileSync(join(cwd, 'root.pem'), root)
  writeFileSync(join(cwd, 'root.key'), key)
  after(() => rmSync(cwd, { recursive: true }))

  const issue = (name: string) => issueLocalCertificate(table, name, SECRET)
  const openssl = (args: string, input: string): string =>
    execFileSync('openssl', args.split(' '), { cwd, input, encoding: 'utf8', stdio: 'pipe' })
  const verify = (chain: string) =>
    openssl('verify -x509_strict -purpose sslserver -CAfile root.pem', chain)
  const request = (name: string) =>
    toPem('CERTIFICATE REQUEST', createCsr(createPrivateKey(issue(name).key), name))
  /** OpenSSL checks the signature of the request. */
  const signWithOpenssl = (altName: string): string => {
    writeFileSync(
      join(cwd, 'extensions'),
      `subjectAltName=${altName}\nauthorityKeyIdentifier=keyid`,
    )
    const args = 'x509 -req -CA root.pem -CAkey root.key -set_serial 0x87654321 -extfile extensions'
    return openssl(args, request('a.test'))
  }

  for (const name of ['localhost', 'shop.localhost', '*.shop.test', 'nas.home.arpa', LONG_NAME]) {
    test(`vouches for ${name}`, async (t) => {
      const { chain, key } = issue(name)
      assert.match(verify(chain), /OK/)
      const server = createServer({ cert: chain, key }, (_, response) => response.end('served'))
      t.after(() => server.close())
      await once(server.listen(0, '127.0.0.1'), 'listening')
      const target = `::127.0.0.1:${(server.address() as AddressInfo).port}`
      const url = `https://${name.replace('*', 'any')}`
      const args = ['-sS', '--noproxy', '*', '--cacert', 'root.pem', '--connect-to', target, url]
      assert.equal((await promisify(execFile)('curl', args, { cwd })).stdout, 'served')
    })
  }

  test('cannot vouch for another name', () => {
    for (const name of ['example.com', 'a.test.example.com', 'a.contest', 'a.arpa'])
      assert.throws(() => verify(issue(name).chain), /permitted subtree violation/)
  })

  test('cannot vouch for an IP address', () => {
    assert.match(verify(signWithOpenssl('DNS:a.test')), /OK/)
    for (const address of ['192.0.2.1', '2001:db8::1'])
      assert.throws(() => verify(signWithOpenssl(`IP:${address}`)), /excluded subtree violation/)
  })

  test('a request for a name of over 64 characters has it only as an alternative name', () => {
    const text = openssl('req -noout -text -verify', request(LONG_NAME))
    assert.match(text, new RegExp(`Subject: *\n.*critical\\s+DNS:${LONG_NAME}`, 's'))
  })

  test("the id for ARI is the authority's key id, and the serial with its leading zero", () => {
    const leaf = signWithOpenssl('DNS:a.test')
    const keyId = openssl('x509 -noout -ext subjectKeyIdentifier', root).split('\n')[1] ?? ''
    const expected = Buffer.from(keyId.replace(/\W/g, ''), 'hex').toString('base64url')
    assert.equal(readAriId(`${leaf}${root}`), `${expected}.AIdlQyE`)
  })
})
