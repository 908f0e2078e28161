import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createJobQueue } from '../../../src/events/handlers/queue.ts'
import type { HandlerJob } from '../../../src/events/handlers/types.ts'
import { joinEvent, member, numberedEvent, userEvent } from './samples.ts'

const job = (event: HandlerJob['event']): HandlerJob => ({ event, ids: [event.id] })
const memberIds = (queued: HandlerJob | undefined): string[] =>
  queued && 'members' in queued.event ? queued.event.members.map(({ id }) => id) : []

describe('the queue of a handler', () => {
  test('keeps jobs in order, and rejects them when full', () => {
    const queue = createJobQueue({ limit: 2 })
    assert.ok(queue.push(job(userEvent('a'))))
    assert.ok(queue.push(job(userEvent('b'))))
    assert.equal(queue.push(job(userEvent('c'))), false)
    assert.equal(queue.size, 2)
    const first = queue.shift()
    assert.ok(first && 'name' in first.event)
    assert.equal(first.event.name, 'a')
    assert.ok(queue.push(job(userEvent('d'))))
  })

  test('merges consecutive member events of one type, as Serf does', () => {
    const queue = createJobQueue()
    const events = [
      joinEvent('a'),
      joinEvent('b', 'a'),
      numberedEvent({ type: 'start' } as const),
      joinEvent('c'),
    ]
    for (const event of events) queue.push(job(event))
    const merged = queue.shift()
    assert.deepEqual(memberIds(merged), ['a', 'b'])
    assert.deepEqual(merged?.ids, [events[0]?.id, events[1]?.id])
    assert.equal(queue.shift()?.event.type, 'start')
    assert.deepEqual(memberIds(queue.shift()), ['c'])
  })

  test('does not merge joins with leaves', () => {
    const queue = createJobQueue()
    queue.push(job(joinEvent('a')))
    queue.push(job(numberedEvent({ type: 'member-leave', members: [member('a')] } as const)))
    assert.equal(queue.size, 2)
  })

  test('merges only a bounded number of events into one', () => {
    const queue = createJobQueue()
    for (let i = 0; i < 1_001; i++) queue.push(job(joinEvent('a')))
    assert.deepEqual([queue.shift()?.ids.length, queue.shift()?.ids.length], [1_000, 1])
  })

  test('holds a bounded number of members, however they merge', () => {
    const queue = createJobQueue({ membersLimit: 3 })
    assert.ok(queue.push(job(joinEvent('a', 'b', 'c', 'd'))), 'an empty queue takes any event')
    assert.equal(queue.push(job(joinEvent('e'))), false)
    assert.ok(queue.push(job(joinEvent('a'))), 'a queued member needs no more room')
    queue.shift()
    assert.ok(queue.push(job(joinEvent('e'))))
  })
})
