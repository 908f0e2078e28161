import assert from 'node:assert/strict'
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { createEventHistory } from '../../../src/events/bus/history.ts'
import type { UserEvent } from '../../../src/events/bus/types.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { member } from './member.ts'

const user = (ltime: number, payload = ''): UserEvent => ({
  type: 'user',
  name: 'deploy',
  ltime,
  payload: Buffer.from(payload),
})

describe('the event history', () => {
  let dir: string
  let files = 0
  const log = recordingLogger()
  const newPath = () => join(dir, `${files++}.jsonl`)
  before(() => {
    dir = mkdtempSync(join(tmpdir(), 'sn-history-'))
  })
  after(() => rmSync(dir, { recursive: true }))

  test('takes an id as new once the clock of Serf is reset, also after restarts of the agent', () => {
    const path = newPath()
    let history = createEventHistory({ path, log })
    const before = history.add(user(7))
    history.resetClock()
    const after = history.add(user(2))
    for (let restarts = 0; restarts < 3; restarts++) {
      const state = [history.hasSeen(before.id), history.hasSeen(after.id), history.newest()]
      assert.deepEqual(state, [false, true, 2])
      history.add({ type: 'start' })
      history.close()
      history = createEventHistory({ path, log })
    }
    history.close()
  })

  test('numbers events, and gives a user event an id that is the same on every node', () => {
    const history = createEventHistory({ log, now: () => 0 })
    const event = history.add(user(7, 'v1'), { origin: 'web-1', via: 'pipe' })
    assert.match(event.id, /^7-[0-9a-f]{8}$/)
    assert.equal(history.add(user(7, 'v2')).id === event.id, false)
    assert.equal(history.add({ type: 'start' }).id, 'start-3')
    assert.deepEqual(history.since(0, 1), [
      {
        index: 1,
        id: event.id,
        time: '1970-01-01T00:00:00.000Z',
        type: 'user',
        name: 'deploy',
        ltime: 7,
        payload: 'v1',
        origin: 'web-1',
        via: 'pipe',
        handled: [],
      },
    ])
    assert.deepEqual([history.last, history.since(2).length, history.since(3)], [3, 1, []])
    assert.deepEqual([history.hasSeen(event.id), history.hasSeen('8-00000000')], [true, false])
  })

  test('records handler results, and notifies of changes', async () => {
    const history = createEventHistory({ log })
    const stop = new AbortController()
    const changes = history.changes(stop.signal)[Symbol.asyncIterator]()
    const { id } = history.add(user(1))
    history.addResult(id, { handler: 'deploy.sh', outcome: 'ok', ms: 12 })
    history.addResult('9-99999999', { handler: 'x', outcome: 'ok', ms: 1 })
    assert.deepEqual(history.since(0)[0]?.handled, [
      { handler: 'deploy.sh', outcome: 'ok', ms: 12 },
    ])
    assert.equal((await changes.next()).done, false)
    stop.abort()
    assert.equal((await changes.next()).done, true)
  })

  test('keeps text as it was sent, including a byte-order mark', () => {
    const history = createEventHistory({ log })
    history.add(user(1, '\ufeffv1'))
    assert.equal(history.since(0)[0]?.payload, '\ufeffv1')
  })

  test('keeps binary payloads as base64, and at most 100 members', () => {
    const history = createEventHistory({ log })
    history.add({ ...user(1), payload: Buffer.from([0xff, 0]) })
    const many = Array.from({ length: 130 }, (_, i) => member(`n${i}`))
    history.add({ type: 'member-join', members: many })
    const [bytes, members] = history.since(0)
    assert.equal(bytes?.payload_base64, '/wA=')
    assert.deepEqual([members?.members?.length, members?.more_members], [100, 30])
  })

  test('is restored by the next agent, even after a kill during a write', () => {
    const path = newPath()
    const first = createEventHistory({ path, log })
    const { id } = first.add(user(5, 'x'))
    first.add({ type: 'start' })
    first.add({ type: 'member-join', members: [member('a'), member('b')] })
    first.add({ type: 'member-reap', members: [member('b')] })
    first.addResult(id, { handler: 'h', outcome: 'failed', ms: 3, error: 'boom' })
    const records = first.since(0)
    first.close()
    appendFileSync(path, '{"kind":"event","record":{"index":5,"id":"5-cut')

    const second = createEventHistory({ path, log })
    assert.deepEqual(second.since(0), records)
    assert.deepEqual([second.last, second.hasSeen(id), second.hasStarted()], [4, true, true])
    assert.deepEqual([...second.reportedMembers().values()], [member('a')])
    assert.equal(second.add(user(6)).index, 5)
    second.close()
    const third = createEventHistory({ path, log })
    assert.equal(third.last, 5)
    third.close()
  })

  test('keeps the last 1,000 events in a bounded file, and remembers older ids', () => {
    const path = newPath()
    const history = createEventHistory({ path, log })
    const { id } = history.add(user(1))
    history.add({ type: 'start' })
    let older = ''
    for (let i = 2; i < 9_000; i++) {
      const added = history.add(user(i, 'x'.repeat(100)))
      if (i === 7_000) older = added.id
    }
    assert.equal(history.since(0).length, 1_000)
    assert.equal(history.since(0)[0]?.index, history.last - 999)
    assert.equal(history.since(history.last - 10, 3).length, 3)
    assert.ok(statSync(path).size < 2_000_000, `${statSync(path).size} bytes`)
    history.close()
    const next = createEventHistory({ path, log })
    assert.deepEqual([next.last, next.hasStarted()], [history.last, true])
    assert.equal(next.hasSeen(id), false, 'older than anything that Serf can replay')
    assert.equal(next.hasSeen(older), true)
    next.close()
  })

  test('is bounded in bytes, since other members may send large events', () => {
    const history = createEventHistory({ log })
    for (let i = 0; i < 1_000; i++) history.add(user(i, 'x'.repeat(9_000)))
    const records = history.since(0)
    assert.ok(records.length > 100 && records.length < 300, `${records.length} kept`)
  })

  test('stays bounded in bytes when handlers report long errors', () => {
    const history = createEventHistory({ log })
    const failed = { handler: 'h', outcome: 'failed', ms: 1, error: 'x'.repeat(500) } as const
    for (let i = 0; i < 1_000; i++) {
      const { id } = history.add(user(i))
      for (let j = 0; j < 32; j++) history.addResult(id, failed)
    }
    const bytes = JSON.stringify(history.since(0)).length
    assert.ok(bytes < 2.1 * 1024 * 1024, `${bytes} bytes`)
  })

  test('continues from memory when it cannot be written, and saves everything once it can', () => {
    let now = 1
    const folder = join(dir, 'missing')
    const path = join(folder, 'events.jsonl')
    const before = log.lines.length
    const history = createEventHistory({ path, log, now: () => now })
    for (let i = 0; i < 5; i++) history.add(user(i))
    assert.equal(history.since(0).length, 5)
    now += 5_000
    history.add(user(5))
    assert.throws(() => readFileSync(path))
    assert.equal(log.lines.length - before, 1, 'logged once')
    mkdirSync(folder)
    history.add(user(6))
    assert.throws(() => readFileSync(path), 'not retried on every event')
    now += 5_000
    const { id } = history.add(user(7))
    assert.match(log.lines.at(-1)?.message ?? '', /saved again/)
    history.addResult(id, { handler: 'h', outcome: 'ok', ms: 1 })
    const next = createEventHistory({ path, log })
    assert.deepEqual(next.since(0), history.since(0))
    for (const opened of [history, next]) opened.close()
  })
})
