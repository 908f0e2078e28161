import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { createEmitter, createPendingEvents } from '../../../../src/events/bus/emitter.ts'
import { createEventHistory } from '../../../../src/events/bus/history.ts'
import {
  encodeReference,
  type PayloadReference,
  parseReference,
  payloadDigest,
} from '../../../../src/events/bus/large-payloads/payload-reference.ts'
import { openPayloadStore } from '../../../../src/events/bus/large-payloads/payload-store.ts'
import { MAX_LARGE_PAYLOAD_BYTES, maxPayloadBytes } from '../../../../src/events/bus/limits.ts'
import { createRateLimiter } from '../../../../src/events/bus/rate-limiter.ts'
import { createEventReceiver } from '../../../../src/events/bus/receiver.ts'
import type { NodeEvent } from '../../../../src/events/bus/types.ts'
import { deferred } from '../../../../src/lib/async.ts'
import { eventually } from '../../../support/eventually.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'

const SELF = 'web-1.00000a'

let dir: string
let folders = 0
before(() => {
  dir = mkdtempSync(join(tmpdir(), 'sn-large-'))
})
after(() => rmSync(dir, { recursive: true }))

const newStore = () => openPayloadStore({ dir: join(dir, `${folders++}`), log: recordingLogger() })

describe('emitting a large event', () => {
  const setUp = ({ isReady = true } = {}) => {
    const store = newStore()
    const sent: { name: string; payload: Uint8Array }[] = []
    const emit = createEmitter({
      serf: () => ({ event: async (name, payload) => void sent.push({ name, payload }) }),
      rate: createRateLimiter({ now: () => 0 }),
      pending: createPendingEvents(() => 0),
      large: { store, self: SELF, isReady: () => isReady },
    })
    return { store, sent, emit }
  }

  test('gossips a reference, and stores the payload for other nodes', async () => {
    const { emit, sent, store } = setUp()
    const payload = Buffer.alloc(MAX_LARGE_PAYLOAD_BYTES, 5)
    await emit('deploy', payload)
    const ref = parseReference(sent[0]?.payload ?? Buffer.alloc(0))
    assert.deepEqual([ref?.bytes, ref?.origin], [MAX_LARGE_PAYLOAD_BYTES, SELF])
    assert.deepEqual(store.get(ref?.digest ?? ''), payload)
  })

  test('leaves a payload that fits into gossip unchanged', async () => {
    const { emit, sent } = setUp()
    const payload = Buffer.alloc(maxPayloadBytes('deploy'), 5)
    await emit('deploy', payload)
    assert.deepEqual(sent, [{ name: 'deploy', payload }])
  })

  test('is rejected above a megabyte, and when other nodes cannot fetch it', async () => {
    const { emit, sent } = setUp()
    await assert.rejects(emit('deploy', Buffer.alloc(MAX_LARGE_PAYLOAD_BYTES + 1)), {
      code: 'payload-size',
      message: /1000001 bytes, at most 1000000 are possible/,
    })
    const unreachable = setUp({ isReady: false })
    await assert.rejects(unreachable.emit('deploy', Buffer.alloc(600)), { code: 'payload-size' })
    await assert.rejects(emit('de ploy', Buffer.alloc(600)), { code: 'name' })
    assert.deepEqual([sent, unreachable.sent], [[], []])
  })

  test('is rate-limited while sixteen fresh payloads are stored', async () => {
    const { emit, sent } = setUp()
    for (let fill = 0; fill < 16; fill++) await emit('deploy', Buffer.alloc(1_000_000, fill))
    await assert.rejects(emit('deploy', Buffer.alloc(1_000_000, 16)), (error: Error) => {
      const { code, facts } = error as Error & { code: string; facts: { retry_after_ms: number } }
      assert.equal(code, 'rate')
      assert.ok(facts.retry_after_ms > 50_000 && facts.retry_after_ms <= 60_000)
      return true
    })
    assert.equal(sent.length, 16)
    await emit('deploy', Buffer.from('a small one'))
  })

  test('cannot be forged with a payload that looks like a reference', async () => {
    const { emit } = setUp()
    const forged = encodeReference({ digest: 'x'.repeat(43), bytes: 5, origin: SELF })
    await assert.rejects(emit('deploy', forged), { code: 'payload' })
  })
})

describe('receiving a large event', () => {
  const setUp = () => {
    const store = newStore()
    const history = createEventHistory({ log: recordingLogger() })
    const dispatched: NodeEvent[] = []
    const fetched: PayloadReference[] = []
    const fetchResult = deferred<boolean>()
    const receiver = createEventReceiver({
      self: 'web-1',
      history,
      pending: createPendingEvents(() => 0),
      dispatch: (event) => dispatched.push(event),
      large: {
        store,
        fetch: (ref) => {
          fetched.push(ref)
          return fetchResult.promise
        },
      },
      answer: async () => {},
      isAlone: () => false,
      isSettled: () => true,
      log: recordingLogger(),
      signal: new AbortController().signal,
    })
    const payload = Buffer.alloc(500_000, 9)
    const digest = payloadDigest(payload)
    store.put(payload)
    const ref = { digest, bytes: payload.length, origin: 'db-1.00000b' }
    return { history, dispatched, fetched, fetchResult, receiver, payload, ref }
  }

  test('dispatches it once, with its full payload, when that has been fetched', async () => {
    const { receiver, dispatched, fetched, fetchResult, payload, ref, history } = setUp()
    const reference = encodeReference(ref)
    const message = { type: 'user' as const, name: 'deploy', ltime: 5, payload: reference }
    receiver.message(message)
    receiver.message(message)
    assert.deepEqual([dispatched.length, fetched.length], [0, 1])
    fetchResult.resolve(true)
    await eventually(() => assert.equal(dispatched.length, 1))
    receiver.message(message)
    assert.equal(dispatched.length, 1)
    const [event] = dispatched
    assert.ok(event?.type === 'user')
    assert.deepEqual(event.payload, payload)
    const [record] = history.since(0)
    assert.deepEqual(
      [record?.payload, record?.payload_base64, record?.payload_bytes, record?.payload_digest],
      [undefined, undefined, payload.length, ref.digest],
    )
    // The id derives from the gossiped reference, so it is the same on every node.
    assert.match(event.id, /^5-[0-9a-f]{8}$/)
  })

  test('dispatches nothing when the payload cannot be fetched', async () => {
    const { receiver, dispatched, fetchResult, ref, history } = setUp()
    const reference = encodeReference(ref)
    receiver.message({ type: 'user', name: 'deploy', ltime: 5, payload: reference })
    fetchResult.resolve(false)
    await fetchResult.promise
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual([dispatched, history.since(0)], [[], []])
  })

  test('fails only the handler that reads an evicted payload', async () => {
    const { receiver, dispatched, fetchResult, ref } = setUp()
    const reference = encodeReference({ ...ref, digest: 'z'.repeat(43) })
    receiver.message({ type: 'user', name: 'deploy', ltime: 5, payload: reference })
    fetchResult.resolve(true)
    await eventually(() => assert.equal(dispatched.length, 1))
    const [event] = dispatched
    assert.throws(() => event?.type === 'user' && event.payload, { code: 'lost' })
  })
})
