import assert from 'node:assert/strict'
import { randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { describe, test } from 'node:test'
import { connect, createServer } from 'node:tls'
import { createProxyCertificate } from '../../../src/cluster/secret/certificate.ts'

const tlsOptions = (pem: string) => ({ cert: pem, key: pem, ca: pem })

describe('the proxy certificate', () => {
  const secret = randomBytes(32)

  test('is the same on every node, and differs between clusters', () => {
    assert.equal(createProxyCertificate(secret), createProxyCertificate(Buffer.from(secret)))
    assert.notEqual(createProxyCertificate(secret), createProxyCertificate(randomBytes(32)))
  })

  test('never expires, and is valid only for port names', () => {
    const certificate = new X509Certificate(createProxyCertificate(secret))
    assert.ok(Date.parse(certificate.validFrom) < Date.UTC(2001))
    assert.ok(Date.parse(certificate.validTo) > Date.UTC(9000))
    assert.equal(certificate.checkHost('5432.port.serfnode'), '*.port.serfnode')
    assert.equal(certificate.checkHost('example.com'), undefined)
  })

  test('authenticates both sides, and is refused by another cluster', async () => {
    const serverOptions = tlsOptions(createProxyCertificate(secret))
    const server = createServer(
      { ...serverOptions, requestCert: true, rejectUnauthorized: true },
      (socket) => socket.end('hello'),
    )
    server.on('tlsClientError', () => {})
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    const connectWith = async (pem: string): Promise<string> => {
      const target = { host: '127.0.0.1', port, servername: '5432.port.serfnode' }
      const socket = connect({ ...target, ...tlsOptions(pem), ca: serverOptions.ca })
      return Buffer.concat(await socket.toArray()).toString()
    }
    try {
      assert.equal(await connectWith(createProxyCertificate(secret)), 'hello')
      const stranger = connectWith(createProxyCertificate(randomBytes(32)))
      assert.notEqual(await stranger.catch(() => 'refused'), 'hello')
    } finally {
      server.close()
    }
  })
})
