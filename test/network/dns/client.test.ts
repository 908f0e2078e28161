import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import { decode, encode } from 'dns-packet'
import { isResponsive } from '../../../src/network/dns/client.ts'

const REFUSED = 5

test('a server that refuses counts as responsive, and a silent or closed one does not', async () => {
  const host = '127.0.0.1'
  const server = createSocket('udp4').bind(0, host)
  await once(server, 'listening')
  const { port } = server.address()
  // No answer ever comes, so any timeout will do.
  assert.equal(await isResponsive({ host, port, timeoutMs: 50 }), false)
  server.on('message', (packet, from) => {
    const { id = 0, questions = [] } = decode(packet)
    const answer = encode({ type: 'response', id, flags: REFUSED, questions })
    server.send(answer, from.port, from.address)
  })
  assert.equal(await isResponsive({ host, port, timeoutMs: 60_000 }), true)
  server.close()
  await once(server, 'close')
  assert.equal(await isResponsive({ host, port, timeoutMs: 60_000 }), false)
})
