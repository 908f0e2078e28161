import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createEmitter, createPendingEvents } from '../../../src/events/bus/emitter.ts'
import { createRateLimiter } from '../../../src/events/bus/rate-limiter.ts'

describe('the rate limiter', () => {
  test('allows a burst of 50, then one every 100 ms, and says how long to wait', () => {
    let now = 0
    const rate = createRateLimiter({ now: () => now })
    assert.deepEqual(
      Array.from({ length: 51 }, () => rate.take()),
      [...Array.from({ length: 50 }, () => 0), 100],
    )
    now = 60
    assert.equal(rate.take(), 40)
    now = 100
    assert.equal(rate.take(), 0)
    assert.equal(rate.take(), 100)
    now = 10_000_000
    assert.equal(Array.from({ length: 60 }, () => rate.take()).filter((ms) => ms === 0).length, 50)
  })
})

describe('a reserved token', () => {
  test('is granted however many other callers compete', () => {
    let now = 0
    const rate = createRateLimiter({ now: () => now })
    for (let i = 0; i < 50; i++) rate.take()
    assert.equal(rate.takeReserved(), 100)
    let others = 0
    for (; now < 100; now += 1) if (rate.take() === 0) others++
    assert.equal(others, 0, 'the first token is reserved')
    assert.equal(rate.takeReserved(), 0)
    for (; now < 1_100; now += 1) if (rate.take() === 0) others++
    assert.ok(others >= 9 && others <= 10, `${others} of the next second`)
  })

  test('is granted at once if one is free, and otherwise after the announced wait', () => {
    let now = 0
    const rate = createRateLimiter({ now: () => now, burst: 1 })
    assert.equal(rate.takeReserved(), 0)
    assert.equal(rate.takeReserved(), 100)
    now = 40
    assert.equal(rate.takeReserved(), 60)
    now = 100
    assert.deepEqual([rate.takeReserved(), rate.takeReserved()], [0, 100])
  })
})

describe('emitting an event', () => {
  const setUp = () => {
    const sent: string[] = []
    const clock = { now: 0 }
    const pending = createPendingEvents(() => clock.now)
    const emit = createEmitter({
      serf: () => ({
        event: async (name) => {
          if (name === 'lost') throw new Error('no answer')
          sent.push(name)
        },
      }),
      rate: createRateLimiter({ now: () => clock.now, perSecond: 10, burst: 2 }),
      pending,
    })
    return { sent, clock, pending, emit }
  }
  const empty = Buffer.alloc(0)

  test('is rejected beyond the rate, with the limit and the wait, and nothing is sent', async () => {
    const { emit, sent } = setUp()
    await emit('a', empty)
    await emit('b', empty)
    await assert.rejects(emit('c', empty), {
      name: 'EventError',
      code: 'rate',
      retryable: true,
      facts: { retry_after_ms: 100, per_second: 10, at_once: 50 },
      message: /event c: a node can send 10 events a second, 50 at once; try again in 100 ms/,
    })
    assert.deepEqual(sent, ['a', 'b'])
  })

  test('uses no token when the event is invalid', async () => {
    const { emit, sent } = setUp()
    await assert.rejects(emit('a b', empty), { code: 'name' })
    await assert.rejects(emit('a', Buffer.alloc(600)), { code: 'payload-size' })
    await emit('a', empty)
    await emit('a', empty)
    assert.deepEqual(sent, ['a', 'a'])
  })

  test('is recognized once, with its origin, when Serf echoes it', async () => {
    const { emit, pending, clock } = setUp()
    const { contentHash } = await import('../../../src/events/bus/event-id.ts')
    await emit('deploy', empty, { origin: 'pipe' })
    const hash = contentHash('deploy', empty)
    assert.equal(pending.take(contentHash('deploy', Buffer.from('x'))), undefined)
    assert.equal(pending.take(hash)?.via, 'pipe')
    assert.equal(pending.take(hash), undefined)
    await assert.rejects(emit('lost', empty))
    assert.equal(pending.take(contentHash('lost', empty)), undefined)
    clock.now += 1_000
    await emit('deploy', empty)
    clock.now += 10_000
    assert.equal(pending.take(hash), undefined, 'too long ago')
  })

  test('is recognized twice when it is emitted twice', async () => {
    const { emit, pending } = setUp()
    const { contentHash } = await import('../../../src/events/bus/event-id.ts')
    await emit('tick', empty, { origin: 'a' })
    await emit('tick', empty, { origin: 'b' })
    const hash = contentHash('tick', empty)
    assert.deepEqual(
      [pending.take(hash), pending.take(hash), pending.take(hash)].map((entry) => entry?.via),
      ['a', 'b', undefined],
    )
  })
})
