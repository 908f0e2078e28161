import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { reserveListenPorts } from '../../../src/network/advertise/listen-ports.ts'
import { firstFree, freePort } from '../../support/free-port.ts'

test('a port is free when nothing listens on it over TCP and, on request, UDP', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  const socket = createSocket('udp4').bind(await freePort(), '127.0.0.1')
  await once(socket, 'listening')
  const udp = socket.address().port
  try {
    const host = '127.0.0.1'
    assert.notEqual(await firstFree(port, { host }), port)
    assert.equal(await firstFree(udp, { host }), udp)
    assert.notEqual(await firstFree(udp, { host, udp: true }), udp)
    assert.notEqual(await firstFree(udp, { host, exclude: [udp] }), udp)
  } finally {
    server.close()
    socket.close()
  }
})

test('a node moves away from its configured ports only on the network of the host', async () => {
  const server = createServer().listen(0, '0.0.0.0')
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  try {
    const settings = { serf_port: port, peer_port: port, rpc_port: port, given_ports: [] }
    const { release: _, ...same } = await reserveListenPorts(settings, false)
    assert.deepEqual(same, { gossip: port, peer: port, rpc_port: port })
    const { release, ...reserved } = await reserveListenPorts(settings, true)
    release()
    assert.equal(new Set([port, ...Object.values(reserved)]).size, 4)
    const chosen = await reserveListenPorts({ ...settings, given_ports: ['serf_port'] }, true)
    chosen.release()
    assert.equal(chosen.gossip, port)
  } finally {
    server.close()
  }
})

test('nodes that start concurrently on the network of the host get distinct ports', async () => {
  const port = await freePort()
  const settings = { serf_port: port, peer_port: port + 1, rpc_port: port + 2, given_ports: [] }
  const reserved = await Promise.all(
    Array.from({ length: 4 }, () => reserveListenPorts(settings, true)),
  )
  for (const { release } of reserved) release()
  const ports = reserved.flatMap(({ gossip, peer, rpc_port }) => [gossip, peer, rpc_port])
  assert.equal(new Set(ports).size, 12)
  const again = await reserveListenPorts(settings, true)
  again.release()
  assert.equal(again.gossip, Math.min(...ports))
})
