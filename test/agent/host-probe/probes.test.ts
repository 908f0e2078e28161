import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { describe, test } from 'node:test'
import { findNatOwner } from '../../../src/agent/host-probe/probe-host-network.ts'
import { queryDns } from '../../../src/agent/host-probe/query-dns.ts'
import { tryTcp } from '../../../src/agent/host-probe/try-port.ts'

describe('the probes of doctor', () => {
  test('tell an open TCP port from one that refuses', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    assert.equal(await tryTcp('127.0.0.1', port), 'open')
    await once(server.close(), 'close')
    assert.equal(await tryTcp('127.0.0.1', port), 'refused')
  })

  test('tell the replies of a name server apart, and repeat a lost query', async (t) => {
    const server = createSocket('udp4').bind(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    const replies = [undefined, [0, 1], [3, 0], [2, 0]]
    server.on('message', (query, { port, address }) => {
      const [code, answers = 0] = replies.shift() ?? []
      if (code === undefined) return
      query.writeUInt16BE(0x8180 | code, 2)
      query.writeUInt16BE(answers, 6)
      server.send(query, port, address)
    })
    for (const expected of ['address', 'no-address', 'error'])
      assert.equal(await queryDns('127.0.0.1', 'web', server.address().port), expected)
  })

  test("find Docker's NAT in any notation, and tell it from Serfnode's and from that of a gateway", () => {
    const table = (name: string, rule: string) => `table ${name} {\n chain a {\n  ${rule}\n }\n}\n`
    assert.equal(findNatOwner(table('ip nat', 'jump DOCKER; xt target "MASQUERADE"')), 'engine')
    assert.equal(findNatOwner(table('ip docker-bridges', 'counter masquerade')), 'engine')
    assert.equal(findNatOwner('*nat\n:DOCKER -\n-A POSTROUTING -j MASQUERADE\n'), 'engine')
    assert.equal(findNatOwner(table('ip nat', 'jump CNI-5d07; counter masquerade')), 'engine')
    assert.equal(findNatOwner('*nat\n-A NETAVARK-1D87 -j MASQUERADE\n'), 'engine')
    assert.equal(findNatOwner(table('inet netavark', 'masquerade')), 'engine')
    assert.equal(findNatOwner(table('inet serfnode_1', 'masquerade')), 'none')
    assert.equal(findNatOwner(table('ip nat', 'oifname "eth0" masquerade')), 'other')
    assert.equal(findNatOwner(''), 'none')
  })
})
