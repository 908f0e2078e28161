import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { createPeerChannel } from '../../../src/agent/cluster/peer-channel.ts'
import type { Member } from '../../../src/cluster/catalog/member.ts'
import { serverTls } from '../../../src/cluster/rpc/tls.ts'
import { switchSecret } from '../../../src/cluster/secret/replace/secret-state.ts'
import { newSecret } from '../../../src/cluster/secret/secret.ts'
import { createFakeNode, startServer } from '../../api/server/fake-node.ts'
import { createTestClient, credentials } from '../../cluster/rpc/peer-fixtures.ts'
import { untilEqual } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const createChannel = (id: string) => {
  const stop = new AbortController()
  const log = recordingLogger()
  const retiredBy: number[] = []
  const onRetired = ({ port }: { port: number }) => void retiredBy.push(port)
  return {
    ...createPeerChannel({ boot: { id }, onRetired, log, signal: stop.signal }),
    retiredBy,
    log,
    [Symbol.dispose]: () => stop.abort(),
  }
}

const memberAt = (port: number, change: Partial<Member> = {}): Member => ({
  id: 'web-1.0000a1',
  name: 'web-1',
  role: 'web',
  addr: '127.0.0.1',
  port: 7946,
  status: 'alive',
  tags: { name: 'web-1', timestamp: '1', peer_port: `${port}` },
  ...change,
})

const request = { path: '/v1/node', timeoutMs: 60_000, signal: new AbortController().signal }

describe('the peer channel of a node', () => {
  test('connects nodes that share a secret', async () => {
    using client = createChannel('db-1.00000b')
    using server = createChannel('web-1.0000a1')
    const secret = newSecret()
    client.useSecret(secret)
    server.useSecret(secret)
    const port = await freePort()
    const node = createFakeNode()
    const digest = 'd'.repeat(43)
    node.bodies.set(digest, Buffer.from('large'))
    const address = { host: '127.0.0.1', port }
    await using _served = await startServer(node, [
      { address, secure: server.secure, right: 'peer' },
    ])
    const { status, body } = await client.get(memberAt(port), request)
    assert.deepEqual([status, JSON.parse(await text(Readable.from(body))).name], [200, 'web-1'])
    const { signal } = request
    assert.equal(await client.probe(memberAt(port), signal), true)
    const bytes = await client.fetch(memberAt(port), `/v1/bodies/${digest}`, 5, signal)
    assert.equal(`${bytes}`, 'large')
    await assert.rejects(client.fetch(memberAt(port), '/v1/bodies/x', 5, signal), {
      code: 'peer-answer',
    })
  })

  test('admits only the key with a valid identity, and tells the tables who is calling', async (t) => {
    const node = createFakeNode()
    const table = t.mock.method(node.api, 'table')
    const address = { host: '127.0.0.1', port: await freePort() }
    const tls = serverTls(() => credentials('web-1.0000a1'))
    await using _served = await startServer(node, [
      { address, secure: Promise.resolve({ tls, onRefused: () => {} }), right: 'peer' },
    ])
    const readAs = async (...caller: Parameters<typeof credentials>) => {
      using client = createTestClient(credentials(...caller))
      const records = { ...request, path: '/v1/records/kv', maxBytes: 10_000 }
      return await client.read({ ...address, id: 'web-1.0000a1' }, records)
    }
    const refusal = { code: 'peer-key' }
    await assert.rejects(readAs('db-1.00000b', { key: Buffer.alloc(32, 1) }), refusal)
    await assert.rejects(readAs('db-1.00000b', { cluster: 'f'.repeat(16) }), refusal)
    for (const member of ['', 'two words']) await assert.rejects(readAs(member), refusal)
    assert.equal((await readAs('db-1.00000b')).status, 200)
    assert.deepEqual(
      table.mock.calls.map((call) => call.arguments),
      [['kv', 'db-1.00000b']],
    )
  })

  test('refuses another cluster, and logs the 1st and the 10th attempt', async () => {
    using stranger = createChannel('db-1.00000b')
    using local = createChannel('web-1.0000a1')
    stranger.useSecret(newSecret())
    local.useSecret(newSecret())
    const port = await freePort()
    const address = { host: '127.0.0.1', port }
    await using _served = await startServer(createFakeNode(), [
      { address, secure: local.secure, right: 'peer' },
    ])
    for (let attempt = 0; attempt < 12; attempt++) {
      await assert.rejects(stranger.get(memberAt(port), request), { code: 'peer-key' })
    }
    assert.deepEqual([local.refused(), stranger.retiredBy], [12, []])
    const messages = local.log.lines.map(({ message }) => message)
    assert.equal(messages.length, 2)
    assert.match(
      messages[0] ?? '',
      /^peer channel: 127\.0\.0\.1 did not prove that it has the key of this cluster/,
    )
  })

  test('admits a pending secret too, and then neither the old one nor its open connections', async () => {
    using old = createChannel('db-1.00000b')
    using early = createChannel('db-2.00000c')
    using server = createChannel('web-1.0000a1')
    const [before, { secret }] = [newSecret(), newSecret()]
    const ballot = { round: 1, nonce: 0 }
    const accepted = { ballot, secret: secret.toString('base64'), members: [], excluded: [] }
    old.useSecret(before)
    early.useSecret(switchSecret(before, secret))
    server.useSecret({ ...before, accepted })
    const port = await freePort()
    const node = createFakeNode()
    await using _served = await startServer(node, [
      { address: { host: '127.0.0.1', port }, secure: server.secure, right: 'peer' },
    ])
    const probeBoth = () =>
      Promise.all([old, early].map((client) => client.probe(memberAt(port), request.signal)))
    await untilEqual(probeBoth, [true, true])
    const { body } = await old.get(memberAt(port), { ...request, path: '/v1/stream' })
    const kept = await early.get(memberAt(port), { ...request, path: '/v1/stream' })

    server.useSecret(switchSecret(before, secret))
    await assert.rejects(text(Readable.from(body)), { code: 'peer-unreachable' })
    await assert.rejects(old.get(memberAt(port), request), { code: 'peer-key' })
    assert.deepEqual(old.retiredBy, [port])
    await untilEqual(probeBoth, [false, true])

    // A connection with the new key stays open, also when its client is given that key again.
    early.useSecret(switchSecret(before, secret))
    node.addEvent({ name: 'still-open' })
    assert.equal(await Readable.from(kept.body).some((chunk) => chunk.includes('still-open')), true)
  })

  test('explains why a request cannot be sent', async () => {
    using local = createChannel('db-1.00000b')
    const none = { code: 'peer-none' }
    await assert.rejects(local.get(memberAt(1), request), {
      ...none,
      message: /does not have the secret/,
    })
    assert.deepEqual([local.isOpen(), local.probe(memberAt(1), request.signal)], [false, undefined])
    local.useSecret(undefined)
    assert.equal(await local.secure, undefined)
    await assert.rejects(local.get(memberAt(1), request), { ...none, message: /SERFNODE_INSECURE/ })
    using encrypted = createChannel('db-1.00000b')
    encrypted.useSecret(newSecret())
    const plain = memberAt(1, { tags: {} })
    await assert.rejects(encrypted.get(plain, request), {
      ...none,
      message: /it is a plain Serf agent/,
    })
    const refused = memberAt(1, { refused: 'role' })
    await assert.rejects(encrypted.get(refused, request), {
      ...none,
      message: /its tags are invalid/,
    })
  })
})
