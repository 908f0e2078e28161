import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, test } from 'node:test'
import { createPeerChannel } from '../../../src/agent/cluster/peer-channel.ts'
import type { Member } from '../../../src/cluster/catalog/member.ts'
import { createFakeNode, startServer } from '../../api/server/fake-node.ts'
import { freePort } from '../../support/free-port.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const channel = (id: string) => {
  const stop = new AbortController()
  const log = recordingLogger()
  return {
    ...createPeerChannel({ boot: { id }, log, signal: stop.signal }),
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

const call = { path: '/v1/node', answerMs: 60_000, signal: new AbortController().signal }

describe('the peer channel of a node', () => {
  test('is between nodes of one secret', async () => {
    using one = channel('db-1.00000b')
    using other = channel('web-1.0000a1')
    const secret = randomBytes(32)
    one.useSecret(secret)
    other.useSecret(secret)
    const port = await freePort()
    const node = createFakeNode()
    const digest = 'd'.repeat(43)
    node.bodies.set(digest, Buffer.from('large'))
    const place = { host: '127.0.0.1', port }
    await using _served = await startServer(node, [
      { address: place, secure: other.secure, right: 'peer' },
    ])
    const { status, body } = await one.get(memberAt(port), call)
    let text = ''
    for await (const piece of body) text += piece
    assert.deepEqual([status, JSON.parse(text).name], [200, 'web-1'])
    const { signal } = call
    assert.equal(await one.probe(memberAt(port), signal), true)
    const bytes = await one.fetch(memberAt(port), `/v1/bodies/${digest}`, 5, signal)
    assert.equal(`${bytes}`, 'large')
    await assert.rejects(one.fetch(memberAt(port), '/v1/bodies/x', 5, signal), {
      code: 'peer-answer',
    })
  })

  test('lets no other cluster in, and says so the 1st and the 10th time', async () => {
    using stranger = channel('db-1.00000b')
    using own = channel('web-1.0000a1')
    stranger.useSecret(randomBytes(32))
    own.useSecret(randomBytes(32))
    const port = await freePort()
    const place = { host: '127.0.0.1', port }
    await using _served = await startServer(createFakeNode(), [
      { address: place, secure: own.secure, right: 'peer' },
    ])
    for (let at = 0; at < 12; at++) {
      await assert.rejects(stranger.get(memberAt(port), call), { code: 'peer-key' })
    }
    assert.equal(own.refused(), 12)
    const said = own.log.lines.map(({ message }) => message)
    assert.equal(said.length, 2)
    assert.match(
      said[0] ?? '',
      /^peer channel: 127\.0\.0\.1 did not prove that it has the key of this cluster/,
    )
  })

  test('is none without a secret, and each reason is told', async () => {
    using own = channel('db-1.00000b')
    const none = { code: 'peer-none' }
    await assert.rejects(own.get(memberAt(1), call), {
      ...none,
      message: /does not have the secret/,
    })
    assert.deepEqual([own.isOpen(), own.probe(memberAt(1), call.signal)], [false, undefined])
    own.useSecret(undefined)
    assert.equal(await own.secure, undefined)
    await assert.rejects(own.get(memberAt(1), call), { ...none, message: /SERFNODE_INSECURE/ })
    using with_ = channel('db-1.00000b')
    with_.useSecret(randomBytes(32))
    const plain = memberAt(1, { tags: {} })
    await assert.rejects(with_.get(plain, call), { ...none, message: /it is a plain Serf agent/ })
    const refused = memberAt(1, { refused: 'role' })
    await assert.rejects(with_.get(refused, call), { ...none, message: /its tags are invalid/ })
  })
})
