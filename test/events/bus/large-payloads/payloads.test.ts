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

describe('what stands in for a large payload', () => {
  const ref = { digest: payloadDigest(body(1)), bytes: MB, origin: `${'n'.repeat(120)}.00000a` }

  test('fits into gossip with any name, and reads as it was written', () => {
    assert.ok(encodeReference(ref).length <= maxPayloadBytes('n'.repeat(64)))
    assert.deepEqual(parseReference(encodeReference(ref)), ref)
  })

  test('is not read into anything that could not be sent', () => {
    const text = encodeReference(ref).toString('latin1')
    for (const wrong of [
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
      assert.equal(parseReference(Buffer.from(wrong, 'latin1')), undefined, JSON.stringify(wrong))
    }
    assert.equal(hasReferencePrefix(Buffer.from('deploy')), false)
  })
})

describe('payloads that are kept', () => {
  test('are given by their digest, also to an agent that was restarted', () => {
    const place = folder()
    const bodies = openPayloadStore({ dir: place, log: recordingLogger() })
    assert.equal(bodies.offer(body(1)), 0)
    bodies.keep(body(2))
    writeFileSync(join(place, `${payloadDigest(body(3))}.new`), 'cut off')
    const again = openPayloadStore({ dir: place, log: recordingLogger() })
    for (const one of [bodies, again]) {
      assert.deepEqual(one.get(payloadDigest(body(1))), body(1))
      assert.deepEqual(one.get(payloadDigest(body(2))), body(2))
      assert.equal(one.get('x'.repeat(43)), undefined)
      assert.equal(one.get('../../etc/passwd'), undefined)
    }
    assert.equal(readdirSync(place).length, 2)
  })

  test('have bounded room: the oldest go, but not those that others still fetch', () => {
    const clock = { now: 1_000_000 }
    const place = folder()
    const bodies = openPayloadStore({ dir: place, log: recordingLogger(), now: () => clock.now })
    for (let fill = 0; fill < 16; fill++) assert.equal(bodies.offer(body(fill)), 0)
    clock.now += 1_000
    assert.equal(bodies.offer(body(16)), 59_000)
    for (let fill = 100; fill < 140; fill++) bodies.keep(body(fill))
    assert.ok(readdirSync(place).length <= 33)
    assert.equal(bodies.has(payloadDigest(body(0))), true)
    assert.equal(bodies.has(payloadDigest(body(139))), true)
    assert.equal(bodies.has(payloadDigest(body(100))), false)
    clock.now += 60_000
    assert.equal(bodies.offer(body(16)), 0)
    assert.equal(bodies.has(payloadDigest(body(0))), false)
  })

  test('of long ago take no room of new ones, however the clock was set meanwhile', () => {
    const place = folder()
    const old = openPayloadStore({ dir: place, log: recordingLogger() })
    for (let fill = 0; fill < 16; fill++) assert.equal(old.offer(body(fill)), 0)
    const later = Date.now() / 1000 + 3_600
    for (const name of readdirSync(place)) utimesSync(join(place, name), later, later)
    const clock = { now: 0 }
    const bodies = openPayloadStore({ dir: place, log: recordingLogger(), now: () => clock.now })
    assert.equal(bodies.offer(body(16)), 60_000)
    clock.now += 60_000
    assert.equal(bodies.offer(body(16)), 0)
  })

  test('take room of new ones by what this node raised only, also after a restart', () => {
    const place = folder()
    const old = openPayloadStore({ dir: place, log: recordingLogger() })
    assert.equal(old.offer(body(0)), 0)
    old.keep(body(1))
    for (let fill = 100; fill < 116; fill++) old.keep(body(fill))
    // Fetched first, and then raised by this node too.
    assert.equal(old.offer(body(1)), 0)
    const bodies = openPayloadStore({ dir: place, log: recordingLogger() })
    assert.deepEqual(bodies.get(payloadDigest(body(1))), body(1))
    assert.deepEqual(bodies.get(payloadDigest(body(100))), body(100))
    for (let fill = 2; fill < 16; fill++) assert.equal(bodies.offer(body(fill)), 0)
    assert.notEqual(bodies.offer(body(16)), 0)
    assert.equal(readdirSync(place).length, 32)
  })

  test('take room once, however often the same is raised', () => {
    const bodies = openPayloadStore({ dir: folder(), log: recordingLogger() })
    for (let time = 0; time < 20; time++) assert.equal(bodies.offer(body(1)), 0)
    for (let fill = 2; fill < 17; fill++) assert.equal(bodies.offer(body(fill)), 0)
    assert.equal(bodies.offer(body(1)), 0)
  })

  test('that are gone from the disk are gone, and nothing breaks', () => {
    const place = folder()
    const log = recordingLogger()
    const bodies = openPayloadStore({ dir: place, log })
    bodies.keep(body(1, 10))
    rmSync(place, { recursive: true })
    mkdirSync(place)
    assert.equal(bodies.get(payloadDigest(body(1, 10))), undefined)
    assert.equal(bodies.has(payloadDigest(body(1, 10))), false)
    assert.equal(log.lines.length, 1)
  })
})

describe('a payload that is fetched', () => {
  const ref = { digest: payloadDigest(body(7, 100)), bytes: 100, origin: 'db-1.00000a' }
  const members = ['db-1', 'web-1', 'web-2'].map((name) => member(name))
  const origin = { ...members[0]!, id: ref.origin }
  const others = [origin, members[1]!, members[2]!]

  before(() => mock.timers.enable({ apis: ['setTimeout'] }))
  after(() => mock.timers.reset())

  const fetching = (get: (id: string, tries: number, until: AbortSignal) => Promise<Buffer>) => {
    const asked: string[] = []
    const log = recordingLogger()
    const bodies = openPayloadStore({ dir: folder(), log })
    const fetch = createPayloadFetcher({
      self: 'own.000001',
      bodies,
      members: () => others,
      get: async ({ id }, path, maxBytes, until) => {
        assert.match(path, /^\/v1\/bodies\/[\w-]{43}$/)
        assert.equal(maxBytes, 100)
        asked.push(id)
        return get(id, asked.length, until)
      },
      log,
      signal: new AbortController().signal,
      wait: async (ms) => mock.timers.tick(ms),
      random: () => 0,
    })
    return { fetch, asked, bodies, log }
  }

  test('comes from its origin, once for all who want it', async () => {
    const { fetch, asked, bodies } = fetching(async () => body(7, 100))
    assert.deepEqual(await Promise.all([fetch(ref), fetch(ref)]), [true, true])
    assert.equal(await fetch(ref), true)
    assert.deepEqual(asked, [ref.origin])
    assert.deepEqual(bodies.get(ref.digest), body(7, 100))
  })

  test('comes from another that has it while its origin is not reached', async () => {
    const { fetch, asked } = fetching(async (id) => {
      if (id === ref.origin) throw new Error('not reached')
      return body(7, 100)
    })
    assert.equal(await fetch(ref), true)
    assert.deepEqual(asked, [ref.origin, others[1]!.id])
  })

  test('is refused when it is another one, and who gave it is not asked again', async () => {
    const { fetch, asked, bodies, log } = fetching(async (id, tries) => {
      if (id === ref.origin) return body(8, 100)
      if (tries < 5) throw new Error('not there yet')
      return body(7, 100)
    })
    assert.equal(await fetch(ref), true)
    assert.equal(asked.filter((id) => id === ref.origin).length, 1)
    assert.equal(bodies.has(payloadDigest(body(8, 100))), false)
    assert.match(log.lines[0]?.message ?? '', /does not match the event/)
  })

  test('is given up after a minute, and said once', async () => {
    const { fetch, asked, log } = fetching(async () => {
      throw new Error('not reached')
    })
    assert.equal(await fetch(ref), false)
    assert.ok(asked.length > 10 && asked.length < 40, `${asked.length} tries`)
    assert.deepEqual(
      log.lines.map(({ level }) => level),
      ['warn'],
    )
  })

  test('is given up after a minute too when it waits for its turn, or what comes stalls', async () => {
    const { fetch, asked, log } = fetching(
      (_id, _tries, until) =>
        new Promise((_resolve, reject) => {
          until.addEventListener('abort', () => reject(until.reason))
        }),
    )
    const all = ['a', 'b', 'c'].map((letter) => fetch({ ...ref, digest: letter.repeat(43) }))
    mock.timers.tick(59_000)
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual([asked.length, log.lines.length], [2, 0])
    mock.timers.tick(1_000)
    assert.deepEqual(await Promise.all(all), [false, false, false])
    assert.deepEqual([asked.length, log.lines.length], [2, 3])
  })

  test('goes on for others after one that was given up', async () => {
    let isHanging = true
    const { fetch } = fetching(async (_id, _tries, until) => {
      if (!isHanging) return body(7, 100)
      await new Promise((_resolve, reject) => {
        until.addEventListener('abort', () => reject(until.reason))
      })
      return body(7, 100)
    })
    const hanging = ['a', 'b', 'c', 'd'].map((one) => fetch({ ...ref, digest: one.repeat(43) }))
    await new Promise((resolve) => setImmediate(resolve))
    mock.timers.tick(60_000)
    assert.deepEqual(await Promise.all(hanging), [false, false, false, false])
    isHanging = false
    assert.equal(await fetch(ref), true)
  })

  test('of this very node is not asked of others when it is gone', async () => {
    const { fetch, asked } = fetching(async () => body(7, 100))
    assert.equal(await fetch({ ...ref, origin: 'own.000001' }), false)
    assert.deepEqual(asked, [])
  })
})
