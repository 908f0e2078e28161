import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { createConcurrencyLimiter } from '../../../src/api/server/concurrency-limits.ts'
import { createConnectionLimit } from '../../../src/api/server/listener/connection-limit.ts'
import { rejectPipelining } from '../../../src/api/server/listener/reject-pipelining.ts'
import { hasBody, readBytes } from '../../../src/api/server/read-body.ts'

describe('a connection is dropped', () => {
  test('beyond the limit of its address or of all, until another has closed', () => {
    const limit = createConnectionLimit({ connections: 3, perSource: 2 })
    const open = (address: string): Socket => {
      const socket = Object.defineProperty(new Socket(), 'remoteAddress', { value: address })
      limit(socket)
      return socket
    }
    const admitted = (...addresses: string[]) => addresses.filter((each) => !open(each).destroyed)
    const [first, other] = [open('a'), open('b')]
    assert.deepEqual(admitted('a', 'c'), ['a'])
    first.emit('close')
    other.emit('close')
    assert.deepEqual(admitted('a', 'a', 'c', 'd'), ['a', 'c'])
  })

  test('if it sends a request before the previous one is answered', (t) => {
    const handle = t.mock.fn()
    const onRequest = rejectPipelining(handle)
    const socket = new Socket()
    const send = (): EventEmitter => {
      const response = new EventEmitter()
      onRequest({ socket } as never, response as never)
      return response
    }
    send().emit('close')
    send()
    assert.equal(socket.destroyed, false)
    send()
    assert.deepEqual([socket.destroyed, handle.mock.callCount()], [true, 2])
  })
})

test('an expensive operation is refused while all slots of its kind are taken', () => {
  const { acquire } = createConcurrencyLimiter()
  const start = (operation: 'payload' | 'query'): AbortController => {
    const request = new AbortController()
    acquire(operation, request.signal)
    return request
  }
  // A request that has ended would never release a slot.
  acquire('payload', AbortSignal.abort())
  const [first] = Array.from({ length: 4 }, () => start('payload'))
  assert.throws(() => start('payload'), { code: 'busy' })
  start('query')
  first?.abort()
  start('payload')
  assert.throws(() => start('payload'), { code: 'busy' })
})

describe('a body', () => {
  const message = (chunkSizes: number[], headers = {}) =>
    Object.assign(Readable.from(chunkSizes.map((size) => Buffer.alloc(size))), {
      headers,
    }) as IncomingMessage

  test('is refused one byte over the limit, whether that is announced or only sent', async () => {
    assert.equal((await readBytes(message([5, 5], { 'content-length': '10' }), 10)).length, 10)
    await assert.rejects(readBytes(message([], { 'content-length': '11' }), 10), {
      code: 'body-size',
    })
    await assert.rejects(readBytes(message([5, 6]), 10), { code: 'body-size' })
  })

  test('takes one slot for large requests beyond 64 KiB, if its route allows that much', async (t) => {
    const onLarge = t.mock.fn()
    await readBytes(message([65_536]), 1e6, onLarge)
    await assert.rejects(readBytes(message([65_537]), 65_536, onLarge), { code: 'body-size' })
    assert.equal(onLarge.mock.callCount(), 0)
    await readBytes(message([65_536, 1, 1]), 1e6, onLarge)
    assert.equal(onLarge.mock.callCount(), 1)
  })

  test('is noticed also without a length', () => {
    assert.equal(hasBody(message([], { 'transfer-encoding': 'chunked' })), true)
    assert.equal(hasBody(message([], { 'content-length': '0' })), false)
  })
})
