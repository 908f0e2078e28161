import assert from 'node:assert/strict'
import { createHash, createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto'
import { describe, test } from 'node:test'
import { createLeafPem, createSelfSignedPem, readAriId } from '../../src/lib/x509.ts'

const FIXED_KEY = createPrivateKey({
  key: Buffer.from(`302e020100300506032b657004220420${'07'.repeat(32)}`, 'hex'),
  format: 'der',
  type: 'pkcs8',
})

describe('certificates', () => {
  const selfSigned = createSelfSignedPem(FIXED_KEY, 'serfnode', Buffer.from([1]))

  test('that are self-signed have the bytes that nodes of earlier releases derive', () => {
    assert.equal(
      createHash('sha256').update(selfSigned).digest('hex'),
      'a947aefbf017076e5e99d3ab267247da27e46d5fcd3fd70bbadd42381c596079',
    )
  })

  test("have no id for ARI without their authority's key id", () => {
    assert.equal(readAriId(selfSigned), undefined)
  })

  test('keep their times on both sides of 2050', () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const validity = { notBeforeMs: Date.UTC(2050, 0) - 1_000, notAfterMs: Date.UTC(2050, 0) }
    const leaf = new X509Certificate(createLeafPem(privateKey, 'a.test', privateKey, validity))
    assert.deepEqual([leaf.validFrom, leaf.validTo].map(Date.parse), Object.values(validity))
  })
})
