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

const kept = () => openPayloadStore({ dir: join(dir, `${folders++}`), log: recordingLogger() })

describe('raising a large event', () => {
  const world = ({ isReady = true } = {}) => {
    const bodies = kept()
    const sent: { name: string; payload: Uint8Array }[] = []
    const raise = createEmitter({
      serf: () => ({ event: async (name, payload) => void sent.push({ name, payload }) }),
      rate: createRateLimiter({ now: () => 0 }),
      raised: createPendingEvents(() => 0),
      large: { bodies, self: SELF, isReady: () => isReady },
    })
    return { bodies, sent, raise }
  }

  test('sends what stands in for it, and keeps the rest for the others', async () => {
    const { raise, sent, bodies } = world()
    const payload = Buffer.alloc(MAX_LARGE_PAYLOAD_BYTES, 5)
    await raise('deploy', payload)
    const ref = parseReference(sent[0]?.payload ?? Buffer.alloc(0))
    assert.deepEqual([ref?.bytes, ref?.origin], [MAX_LARGE_PAYLOAD_BYTES, SELF])
    assert.deepEqual(bodies.get(ref?.digest ?? ''), payload)
  })

  test('leaves what gossip can carry as it is', async () => {
    const { raise, sent } = world()
    const payload = Buffer.alloc(maxPayloadBytes('deploy'), 5)
    await raise('deploy', payload)
    assert.deepEqual(sent, [{ name: 'deploy', payload }])
  })

  test('is refused above a megabyte, and where others cannot come for it', async () => {
    const { raise, sent } = world()
    await assert.rejects(raise('deploy', Buffer.alloc(MAX_LARGE_PAYLOAD_BYTES + 1)), {
      code: 'payload-size',
      message: /1000001 bytes, at most 1000000 are possible/,
    })
    const alone = world({ isReady: false })
    await assert.rejects(alone.raise('deploy', Buffer.alloc(600)), { code: 'payload-size' })
    await assert.rejects(raise('de ploy', Buffer.alloc(600)), { code: 'name' })
    assert.deepEqual([sent, alone.sent], [[], []])
  })

  test('waits while the others still fetch sixteen of them', async () => {
    const { raise, sent } = world()
    for (let fill = 0; fill < 16; fill++) await raise('deploy', Buffer.alloc(1_000_000, fill))
    await assert.rejects(raise('deploy', Buffer.alloc(1_000_000, 16)), (error: Error) => {
      const { code, facts } = error as Error & { code: string; facts: { retry_after_ms: number } }
      assert.equal(code, 'rate')
      assert.ok(facts.retry_after_ms > 50_000 && facts.retry_after_ms <= 60_000)
      return true
    })
    assert.equal(sent.length, 16)
    await raise('deploy', Buffer.from('a small one'))
  })

  test('cannot be feigned by a payload that looks like one', async () => {
    const { raise } = world()
    const feigned = encodeReference({ digest: 'x'.repeat(43), bytes: 5, origin: SELF })
    await assert.rejects(raise('deploy', feigned), { code: 'payload' })
  })
})

describe('hearing a large event', () => {
  const world = () => {
    const bodies = kept()
    const history = createEventHistory({ log: recordingLogger() })
    const heard: NodeEvent[] = []
    const fetched: PayloadReference[] = []
    const here = deferred<boolean>()
    const incoming = createEventReceiver({
      self: 'web-1',
      history,
      raised: createPendingEvents(() => 0),
      dispatch: (event) => heard.push(event),
      large: {
        bodies,
        fetch: (ref) => {
          fetched.push(ref)
          return here.promise
        },
      },
      answer: async () => {},
      alone: () => false,
      isSettled: () => true,
      log: recordingLogger(),
      signal: new AbortController().signal,
    })
    const payload = Buffer.alloc(500_000, 9)
    const digest = payloadDigest(payload)
    bodies.keep(payload)
    const ref = { digest, bytes: payload.length, origin: 'db-1.00000b' }
    return { history, heard, fetched, here, incoming, payload, ref }
  }

  test('is heard once, when its payload is here, as if it had come whole', async () => {
    const { incoming, heard, fetched, here, payload, ref, history } = world()
    const wire = encodeReference(ref)
    const message = { type: 'user' as const, name: 'deploy', ltime: 5, payload: wire }
    incoming.message(message)
    incoming.message(message)
    assert.deepEqual([heard.length, fetched.length], [0, 1])
    here.resolve(true)
    await eventually(() => assert.equal(heard.length, 1))
    incoming.message(message)
    assert.equal(heard.length, 1)
    const [event] = heard
    assert.ok(event?.type === 'user')
    assert.deepEqual(event.payload, payload)
    const [record] = history.since(0)
    assert.deepEqual(
      [record?.payload, record?.payload_base64, record?.payload_bytes, record?.payload_digest],
      [undefined, undefined, payload.length, ref.digest],
    )
    // The same on every node, since it is of what went over gossip.
    assert.match(event.id, /^5-[0-9a-f]{8}$/)
  })

  test('is not heard when its payload cannot be had', async () => {
    const { incoming, heard, here, ref, history } = world()
    const wire = encodeReference(ref)
    incoming.message({ type: 'user', name: 'deploy', ltime: 5, payload: wire })
    here.resolve(false)
    await here.promise
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual([heard, history.since(0)], [[], []])
  })

  test('fails its handler alone when so many came that it is gone', async () => {
    const { incoming, heard, here, ref } = world()
    const wire = encodeReference({ ...ref, digest: 'z'.repeat(43) })
    incoming.message({ type: 'user', name: 'deploy', ltime: 5, payload: wire })
    here.resolve(true)
    await eventually(() => assert.equal(heard.length, 1))
    const [event] = heard
    assert.throws(() => event?.type === 'user' && event.payload, { code: 'lost' })
  })
})
