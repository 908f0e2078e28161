import assert from 'node:assert/strict'
import { randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { describe, test } from 'node:test'
import { connect, createServer } from 'node:tls'
import { createProxyCertificate } from '../../../src/cluster/secret/certificate.ts'

const partsOf = (pem: string) => ({ cert: pem, key: pem, ca: pem })

describe('the certificate of a cluster', () => {
  const secret = randomBytes(32)

  test('is the same on every node, and another one in another cluster', () => {
    assert.equal(createProxyCertificate(secret), createProxyCertificate(Buffer.from(secret)))
    assert.notEqual(createProxyCertificate(secret), createProxyCertificate(randomBytes(32)))
  })

  test('holds at all times, for the names of ports alone', () => {
    const read = new X509Certificate(createProxyCertificate(secret))
    assert.ok(Date.parse(read.validFrom) < Date.UTC(2001))
    assert.ok(Date.parse(read.validTo) > Date.UTC(9000))
    assert.equal(read.checkHost('5432.port.serfnode'), '*.port.serfnode')
    assert.equal(read.checkHost('example.com'), undefined)
  })

  test('proves both sides to each other, and refuses that of another cluster', async () => {
    const ends = partsOf(createProxyCertificate(secret))
    const server = createServer(
      { ...ends, requestCert: true, rejectUnauthorized: true },
      (socket) => socket.end('hello'),
    )
    server.on('tlsClientError', () => {})
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    const ask = async (pem: string): Promise<string> => {
      const at = { host: '127.0.0.1', port, servername: '5432.port.serfnode' }
      const socket = connect({ ...at, ...partsOf(pem), ca: ends.ca })
      return Buffer.concat(await socket.toArray()).toString()
    }
    try {
      assert.equal(await ask(createProxyCertificate(secret)), 'hello')
      const stranger = ask(createProxyCertificate(randomBytes(32)))
      assert.notEqual(await stranger.catch(() => 'refused'), 'hello')
    } finally {
      server.close()
    }
  })
})
