import assert from 'node:assert/strict'
import { Socket } from 'node:net'
import { test } from 'node:test'
import { TLSSocket } from 'node:tls'
import { createHandshakeTracker } from '../../../src/api/server/listener/handshakes.ts'

test('the remote address of a handshake is still known after its connection has closed', () => {
  const handshakes = createHandshakeTracker(64)
  const plain = new Socket()
  Object.defineProperty(plain, 'remoteAddress', { value: '10.0.0.7', configurable: true })
  const encrypted = new TLSSocket(plain)
  handshakes.onConnection(plain)
  Object.defineProperty(plain, 'remoteAddress', { value: undefined })
  plain.destroy()
  assert.equal(handshakes.remoteAddress(encrypted), '10.0.0.7')
  assert.equal(handshakes.remoteAddress(new TLSSocket(new Socket())), 'unknown')
})
