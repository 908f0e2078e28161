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

test('one handshake too many closes the oldest that is still pending', () => {
  const handshakes = createHandshakeTracker(2)
  const open = (port: number): Socket => {
    const socket = Object.defineProperty(new Socket(), 'remotePort', { value: port })
    handshakes.onConnection(socket)
    return socket
  }
  const [member, oldest] = [open(1), open(2)]
  handshakes.onSecureConnection(member)
  open(3).emit('close')
  const newer = open(4)
  assert.equal(oldest.destroyed, false)
  const sockets = [member, oldest, newer, open(5)]
  assert.deepEqual(
    sockets.map(({ destroyed }) => destroyed),
    [false, true, false, false],
  )
  assert.deepEqual(sockets.map(handshakes.isAuthenticated), [true, false, false, false])
})
