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

describe('where the channel of a member is', () => {
  test('is at its address, at 7947 or the port that it tells', () => {
    const id = 'web-1.000001'
    assert.deepEqual(findPeerAddress(member()), { id, host: '10.0.0.5', port: 7947 })
    assert.deepEqual(findPeerAddress(member({ peer_port: '8000' })), {
      id,
      host: '10.0.0.5',
      port: 8000,
    })
  })

  test('is nowhere for plain Serf agents, and for members that are refused', () => {
    const plain = parseMember({ ...listedMember(1), tags: { role: 'web' } }).member
    assert.equal(findPeerAddress(plain), undefined)
    for (const peer_port of ['0', '70000', '-1', '7947 ', 'x', '']) {
      assert.equal(findPeerAddress(member({ peer_port })), undefined, peer_port)
    }
    assert.equal(findPeerAddress(member({}, '127.0.0.1')), undefined)
  })
})

describe('an identity', () => {
  test('is a cluster and a member, and nothing else', () => {
    const cluster = '0123456789abcdef'
    assert.deepEqual(parseIdentity(`${cluster}/web-1.00000a`), { cluster, member: 'web-1.00000a' })
    for (const wrong of [
      '',
      cluster,
      `${cluster}/`,
      `x/${cluster}`,
      `${cluster}/a b`,
      `${cluster}/a\n`,
    ]) {
      assert.equal(parseIdentity(wrong), undefined, wrong)
    }
    assert.equal(parseIdentity(`${cluster}/${'a'.repeat(129)}`), undefined)
  })
})

describe('a probe', () => {
  const signal = new AbortController().signal
  // Loopback is no address of a member: it stands in for the other host here.
  const at = ({ port, id }: { port: number; id: string }) => ({
    id,
    addr: '127.0.0.1',
    tags: { name: 'db-1', timestamp: '1', peer_port: `${port}` },
  })

  test('is true for a member whose agent answers, and no other', async () => {
    using other = await startPeerServer((request, response) => {
      response.statusCode = request.url === '/healthz' ? 200 : 404
      response.end('{"status":"ok"}')
    })
    using own = createTestClient()
    const read: typeof own.read = (place, call) => own.read(place, { ...call, answerMs: 60_000 })
    const probe = createProbe(() => ({ ...own, read }))
    assert.equal(await probe(at(other.place), signal), true)
    assert.equal(await probe(at({ ...other.place, id: 'web-1.00000b' }), signal), false)
    using sick = await startPeerServer((_request, response) => {
      response.statusCode = 500
      response.end()
    })
    assert.equal(await probe(at(sick.place), signal), false)
  })

  test('is false for one that says nothing', async () => {
    using mute = await startPeerServer(() => {})
    using own = createTestClient()
    assert.equal(await createProbe(() => own)(at(mute.place), signal), false)
  })

  test('is none where there is no channel, at either end', () => {
    using own = createTestClient()
    assert.equal(createProbe(() => undefined)(at({ port: 1, id: 'a' }), signal), undefined)
    assert.equal(createProbe(() => own)({ id: 'a', addr: '10.0.0.1', tags: {} }, signal), undefined)
  })
})
