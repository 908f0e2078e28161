import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseMember } from '../../../src/cluster/catalog/member.ts'
import { findPeerAddress } from '../../../src/cluster/rpc/peer-address.ts'
import { createProbe } from '../../../src/cluster/rpc/probe.ts'
import { parseIdentity } from '../../../src/cluster/rpc/tls.ts'
import { listedMember } from '../catalog/random.ts'
import { createTestClient, startPeerServer } from './peer-fixtures.ts'

const member = (tags: Record<string, string> = {}, addr = '10.0.0.5') =>
  parseMember(listedMember(1, { addr, tags })).member

describe('the peer address of a member', () => {
  test('is its gossip address, with port 7947 or the advertised one', () => {
    const id = 'web-1.000001'
    assert.deepEqual(findPeerAddress(member()), { id, host: '10.0.0.5', port: 7947 })
    assert.deepEqual(findPeerAddress(member({ peer_port: '8000' })), {
      id,
      host: '10.0.0.5',
      port: 8000,
    })
  })

  test('is undefined for plain Serf agents and refused members', () => {
    const plain = parseMember({ ...listedMember(1), tags: { role: 'web' } }).member
    assert.equal(findPeerAddress(plain), undefined)
    for (const peer_port of ['0', '70000', '-1', '7947 ', 'x', '']) {
      assert.equal(findPeerAddress(member({ peer_port })), undefined, peer_port)
    }
    assert.equal(findPeerAddress(member({}, '127.0.0.1')), undefined)
  })
})

describe('a TLS identity', () => {
  test('consists of exactly a cluster id and a member name', () => {
    const cluster = '0123456789abcdef'
    assert.deepEqual(parseIdentity(`${cluster}/web-1.00000a`), { cluster, member: 'web-1.00000a' })
    for (const invalid of [
      '',
      cluster,
      `${cluster}/`,
      `x/${cluster}`,
      `${cluster}/a b`,
      `${cluster}/a\n`,
    ]) {
      assert.equal(parseIdentity(invalid), undefined, invalid)
    }
    assert.equal(parseIdentity(`${cluster}/${'a'.repeat(129)}`), undefined)
  })
})

describe('a probe', () => {
  const signal = new AbortController().signal
  // Members may not advertise loopback. Here it stands in for another host.
  const memberAt = ({ port, id }: { port: number; id: string }) => ({
    id,
    addr: '127.0.0.1',
    tags: { name: 'db-1', timestamp: '1', peer_port: `${port}` },
  })

  test('succeeds only if the expected member answers with status 200', async () => {
    using server = await startPeerServer((request, response) => {
      response.statusCode = request.url === '/healthz' ? 200 : 404
      response.end('{"status":"ok"}')
    })
    using client = createTestClient()
    const read: typeof client.read = (address, request) =>
      client.read(address, { ...request, timeoutMs: 60_000 })
    const probe = createProbe(() => ({ ...client, read }))
    assert.equal(await probe(memberAt(server.address), signal), true)
    assert.equal(await probe(memberAt({ ...server.address, id: 'web-1.00000b' }), signal), false)
    using failing = await startPeerServer((_request, response) => {
      response.statusCode = 500
      response.end()
    })
    assert.equal(await probe(memberAt(failing.address), signal), false)
  })

  test('fails for a member that does not answer', async () => {
    using silent = await startPeerServer(() => {})
    using client = createTestClient()
    assert.equal(await createProbe(() => client)(memberAt(silent.address), signal), false)
  })

  test('is undefined if either node has no peer channel', () => {
    using client = createTestClient()
    assert.equal(createProbe(() => undefined)(memberAt({ port: 1, id: 'a' }), signal), undefined)
    assert.equal(
      createProbe(() => client)({ id: 'a', addr: '10.0.0.1', tags: {} }, signal),
      undefined,
    )
  })
})
