import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, mock, test } from 'node:test'
import { createPayloadFetcher } from '../../../../src/events/bus/large-payloads/fetch-payloads.ts'
import {
  encodeReference,
  hasReferencePrefix,
  parseReference,
  payloadDigest,
} from '../../../../src/events/bus/large-payloads/payload-reference.ts'
import { openPayloadStore } from '../../../../src/events/bus/large-payloads/payload-store.ts'
import { maxPayloadBytes } from '../../../../src/events/bus/limits.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'
import { member } from '../member.ts'

const MB = 1_000_000
const body = (fill: number, bytes = MB): Buffer => Buffer.alloc(bytes, fill)

let dir: string
let folders = 0
before(() => {
  dir = mkdtempSync(join(tmpdir(), 'sn-bodies-'))
})
after(() => rmSync(dir, { recursive: true }))
const folder = (): string => join(dir, `${folders++}`)

describe('a payload reference', () => {
  const ref = { digest: payloadDigest(body(1)), bytes: MB, origin: `${'n'.repeat(120)}.00000a` }

  test('fits into gossip with any name, and round-trips', () => {
    assert.ok(encodeReference(ref).length <= maxPayloadBytes('n'.repeat(64)))
    assert.deepEqual(parseReference(encodeReference(ref)), ref)
  })

  test('is rejected when malformed or out of range', () => {
    const text = encodeReference(ref).toString('latin1')
    for (const invalid of [
      text.slice(1),
      text.slice(0, -ref.origin.length),
      `${text} x`,
      text.replace(' 1000000 ', ' 1000001 '),
      text.replace(' 1000000 ', ' 0 '),
      text.replace(' 1000000 ', ' -5 '),
      text.replace(ref.digest, `../${ref.digest.slice(3)}`),
      text.replace(ref.origin, 'a/../b'),
      '',
      '{}',
    ]) {
      assert.equal(
        parseReference(Buffer.from(invalid, 'latin1')),
        undefined,
        JSON.stringify(invalid),
      )
    }
    assert.equal(hasReferencePrefix(Buffer.from('deploy')), false)
  })
})

describe('the payload store', () => {
  test('returns payloads by digest, also after an agent restart', () => {
    const storeDir = folder()
    const store = openPayloadStore({ dir: storeDir, log: recordingLogger() })
    assert.equal(store.offer(body(1)), 0)
    store.put(body(2))
    writeFileSync(join(storeDir, `${payloadDigest(body(3))}.new`), 'cut off')
    const reopened = openPayloadStore({ dir: storeDir, log: recordingLogger() })
    for (const opened of [store, reopened]) {
      assert.deepEqual(opened.get(payloadDigest(body(1))), body(1))
      assert.deepEqual(opened.get(payloadDigest(body(2))), body(2))
      assert.equal(opened.get('x'.repeat(43)), undefined)
      assert.equal(opened.get('../../etc/passwd'), undefined)
    }
    assert.equal(readdirSync(storeDir).length, 2)
  })

  test('evicts the oldest payloads, except those that other nodes may still fetch', () => {
    const clock = { now: 1_000_000 }
    const storeDir = folder()
    const store = openPayloadStore({ dir: storeDir, log: recordingLogger(), now: () => clock.now })
    for (let fill = 0; fill < 16; fill++) assert.equal(store.offer(body(fill)), 0)
    clock.now += 1_000
    assert.equal(store.offer(body(16)), 59_000)
    for (let fill = 100; fill < 140; fill++) store.put(body(fill))
    assert.ok(readdirSync(storeDir).length <= 33)
    assert.equal(store.has(payloadDigest(body(0))), true)
    assert.equal(store.has(payloadDigest(body(139))), true)
    assert.equal(store.has(payloadDigest(body(100))), false)
    clock.now += 60_000
    assert.equal(store.offer(body(16)), 0)
    assert.equal(store.has(payloadDigest(body(0))), false)
  })

  test('lets payloads age normally after the clock was set back', () => {
    const storeDir = folder()
    const old = openPayloadStore({ dir: storeDir, log: recordingLogger() })
    for (let fill = 0; fill < 16; fill++) assert.equal(old.offer(body(fill)), 0)
    const later = Date.now() / 1000 + 3_600
    for (const name of readdirSync(storeDir)) utimesSync(join(storeDir, name), later, later)
    const clock = { now: 0 }
    const store = openPayloadStore({ dir: storeDir, log: recordingLogger(), now: () => clock.now })
    assert.equal(store.offer(body(16)), 60_000)
    clock.now += 60_000
    assert.equal(store.offer(body(16)), 0)
  })

  test('counts only local payloads as fresh, also after a restart', () => {
    const storeDir = folder()
    const old = openPayloadStore({ dir: storeDir, log: recordingLogger() })
    assert.equal(old.offer(body(0)), 0)
    old.put(body(1))
    for (let fill = 100; fill < 116; fill++) old.put(body(fill))
    // Fetched first, then also emitted by this node.
    assert.equal(old.offer(body(1)), 0)
    const store = openPayloadStore({ dir: storeDir, log: recordingLogger() })
    assert.deepEqual(store.get(payloadDigest(body(1))), body(1))
    assert.deepEqual(store.get(payloadDigest(body(100))), body(100))
    for (let fill = 2; fill < 16; fill++) assert.equal(store.offer(body(fill)), 0)
    assert.notEqual(store.offer(body(16)), 0)
    assert.equal(readdirSync(storeDir).length, 32)
  })

  test('counts a payload once, however often it is emitted', () => {
    const store = openPayloadStore({ dir: folder(), log: recordingLogger() })
    for (let time = 0; time < 20; time++) assert.equal(store.offer(body(1)), 0)
    for (let fill = 2; fill < 17; fill++) assert.equal(store.offer(body(fill)), 0)
    assert.equal(store.offer(body(1)), 0)
  })

  test('forgets a payload whose file has disappeared', () => {
    const storeDir = folder()
    const log = recordingLogger()
    const store = openPayloadStore({ dir: storeDir, log })
    store.put(body(1, 10))
    rmSync(storeDir, { recursive: true })
    mkdirSync(storeDir)
    assert.equal(store.get(payloadDigest(body(1, 10))), undefined)
    assert.equal(store.has(payloadDigest(body(1, 10))), false)
    assert.equal(log.lines.length, 1)
  })
})

describe('fetching a payload', () => {
  const ref = { digest: payloadDigest(body(7, 100)), bytes: 100, origin: 'db-1.00000a' }
  const members = ['db-1', 'web-1', 'web-2'].map((name) => member(name))
  const origin = { ...members[0]!, id: ref.origin }
  const others = [origin, members[1]!, members[2]!]

  before(() => mock.timers.enable({ apis: ['setTimeout'] }))
  after(() => mock.timers.reset())

  const setUp = (get: (id: string, tries: number, deadline: AbortSignal) => Promise<Buffer>) => {
    const sources: string[] = []
    const log = recordingLogger()
    const store = openPayloadStore({ dir: folder(), log })
    const fetch = createPayloadFetcher({
      self: 'own.000001',
      store,
      members: () => others,
      get: async ({ id }, path, maxBytes, deadline) => {
        assert.match(path, /^\/v1\/bodies\/[\w-]{43}$/)
        assert.equal(maxBytes, 100)
        sources.push(id)
        return get(id, sources.length, deadline)
      },
      log,
      signal: new AbortController().signal,
      wait: async (ms) => mock.timers.tick(ms),
      random: () => 0,
    })
    return { fetch, sources, store, log }
  }

  test('requests it from its origin, once for all callers', async () => {
    const { fetch, sources, store } = setUp(async () => body(7, 100))
    assert.deepEqual(await Promise.all([fetch(ref), fetch(ref)]), [true, true])
    assert.equal(await fetch(ref), true)
    assert.deepEqual(sources, [ref.origin])
    assert.deepEqual(store.get(ref.digest), body(7, 100))
  })

  test('falls back to another member while the origin is unreachable', async () => {
    const { fetch, sources } = setUp(async (id) => {
      if (id === ref.origin) throw new Error('not reached')
      return body(7, 100)
    })
    assert.equal(await fetch(ref), true)
    assert.deepEqual(sources, [ref.origin, others[1]!.id])
  })

  test('rejects a mismatching payload, and does not ask its source again', async () => {
    const { fetch, sources, store, log } = setUp(async (id, tries) => {
      if (id === ref.origin) return body(8, 100)
      if (tries < 5) throw new Error('not there yet')
      return body(7, 100)
    })
    assert.equal(await fetch(ref), true)
    assert.equal(sources.filter((id) => id === ref.origin).length, 1)
    assert.equal(store.has(payloadDigest(body(8, 100))), false)
    assert.match(log.lines[0]?.message ?? '', /does not match the event/)
  })

  test('gives up after a minute, with one warning', async () => {
    const { fetch, sources, log } = setUp(async () => {
      throw new Error('not reached')
    })
    assert.equal(await fetch(ref), false)
    assert.ok(sources.length > 10 && sources.length < 40, `${sources.length} tries`)
    assert.deepEqual(
      log.lines.map(({ level }) => level),
      ['warn'],
    )
  })

  test('also gives up after a minute when it is queued or stalled', async () => {
    const { fetch, sources, log } = setUp(
      (_id, _tries, deadline) =>
        new Promise((_resolve, reject) => {
          deadline.addEventListener('abort', () => reject(deadline.reason))
        }),
    )
    const results = ['a', 'b', 'c'].map((letter) => fetch({ ...ref, digest: letter.repeat(43) }))
    mock.timers.tick(59_000)
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual([sources.length, log.lines.length], [2, 0])
    mock.timers.tick(1_000)
    assert.deepEqual(await Promise.all(results), [false, false, false])
    assert.deepEqual([sources.length, log.lines.length], [2, 3])
  })

  test('works for other payloads after a timeout', async () => {
    let isHanging = true
    const { fetch } = setUp(async (_id, _tries, deadline) => {
      if (!isHanging) return body(7, 100)
      await new Promise((_resolve, reject) => {
        deadline.addEventListener('abort', () => reject(deadline.reason))
      })
      return body(7, 100)
    })
    const hanging = ['a', 'b', 'c', 'd'].map((letter) =>
      fetch({ ...ref, digest: letter.repeat(43) }),
    )
    await new Promise((resolve) => setImmediate(resolve))
    mock.timers.tick(60_000)
    assert.deepEqual(await Promise.all(hanging), [false, false, false, false])
    isHanging = false
    assert.equal(await fetch(ref), true)
  })

  test('does not ask other members for an evicted local payload', async () => {
    const { fetch, sources } = setUp(async () => body(7, 100))
    assert.equal(await fetch({ ...ref, origin: 'own.000001' }), false)
    assert.deepEqual(sources, [])
  })
})
