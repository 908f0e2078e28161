import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { contentHash } from '../../../src/events/bus/event-id.ts'
import { deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { query, setUp, user } from './receiver-fixtures.ts'

describe('a user event', () => {
  test('is dispatched at once, and only once, however often Serf repeats it', () => {
    const { receiver, dispatched } = setUp()
    receiver.message(user('deploy', 3, 'v1'))
    receiver.message(user('deploy', 3, 'v1'))
    receiver.message(user('deploy', 3, 'v2'))
    receiver.message(user('deploy', 4, 'v1'))
    receiver.message(user('deploy', 3, 'v1'))
    assert.deepEqual(
      dispatched.map(({ id }) => id),
      [
        `3-${contentHash('deploy', Buffer.from('v1'))}`,
        `3-${contentHash('deploy', Buffer.from('v2'))}`,
        `4-${contentHash('deploy', Buffer.from('v1'))}`,
      ],
    )
  })

  test('from this node records its origin, and how it was emitted', () => {
    const { receiver, pending, history } = setUp()
    pending.add(contentHash('deploy', Buffer.alloc(0)), 'pipe')
    receiver.message(user('deploy', 1))
    receiver.message(user('deploy', 2))
    assert.deepEqual(
      history.since(0).map(({ origin, via }) => [origin, via]),
      [
        ['web-1', 'pipe'],
        [undefined, undefined],
      ],
    )
  })

  test('that reuses an old id is dispatched when no other member could have replayed it', async () => {
    const { receiver, dispatched, state, pending } = setUp()
    receiver.message(user('tick', 1))
    state.isAlone = true
    receiver.message(user('tick', 1))
    assert.equal(dispatched.length, 1, 'still undecided')
    state.pause.resolve()
    await eventually(() => assert.equal(dispatched.length, 2))
    // A returning member replays it, and appears in the catalog a little later.
    state.pause = deferred()
    receiver.message(user('tick', 1))
    state.isAlone = false
    state.pause.resolve()
    await state.pause.promise
    await new Promise((done) => setImmediate(done))
    assert.equal(dispatched.length, 2)
    pending.add(contentHash('tick', Buffer.alloc(0)), undefined)
    receiver.message(user('tick', 1))
    assert.equal(dispatched.length, 3, 'just emitted by this node')
  })

  test('that is replayed to a new Serf is not dispatched, but a newer one is', async () => {
    const { receiver, dispatched, state, pending } = setUp()
    state.settled = false
    receiver.message(user('old', 5))
    assert.equal(dispatched.length, 0, 'the history has no event to compare with')
    pending.add(contentHash('mine', Buffer.alloc(0)), undefined)
    receiver.message(user('mine', 6))
    receiver.message(user('missed', 7))
    receiver.message(user('old', 4))
    const names = () => dispatched.map((event) => 'name' in event && event.name)
    assert.deepEqual(names(), ['mine', 'missed'])
    state.settled = true
    receiver.message(user('late', 3))
    assert.deepEqual(names(), ['mine', 'missed', 'late'], 'Serf does not guarantee order')
  })

  test('on a new Serf without other members is dispatched after a short wait', async () => {
    const { receiver, dispatched, state } = setUp()
    Object.assign(state, { settled: false, isAlone: true })
    receiver.message(user('first', 1))
    assert.equal(dispatched.length, 0)
    state.pause.resolve()
    await eventually(() => assert.equal(dispatched.length, 1))
  })

  test('that an older member may have replayed is dropped, unless it is newer or from this node', async () => {
    const { receiver, dispatched, state, pending } = setUp()
    state.isReplayed = Promise.resolve(true)
    receiver.message(user('old', 5))
    pending.add(contentHash('mine', Buffer.alloc(0)), undefined)
    receiver.message(user('mine', 6))
    receiver.message(user('old', 6))
    receiver.message(user('newer', 7))
    state.isReplayed = Promise.resolve(false)
    receiver.message(user('late', 3))
    await nextTurn()
    assert.deepEqual(
      dispatched.map((event) => 'name' in event && event.name),
      ['mine', 'newer', 'late'],
    )
  })

  test('that a member repeats is dropped, even if that member leaves right after', async () => {
    const { receiver, dispatched, state } = setUp()
    receiver.message(user('tick', 1))
    receiver.message(user('tick', 1))
    state.isAlone = true
    state.pause.resolve()
    await nextTurn()
    assert.equal(dispatched.length, 1)
  })

  test('is dropped while 64 others are undecided', async () => {
    const { receiver, dispatched, state } = setUp()
    Object.assign(state, { settled: false, isAlone: true })
    for (let ltime = 1; ltime <= 65; ltime++) receiver.message(user('tick', ltime))
    state.pause.resolve()
    await nextTurn()
    assert.equal(dispatched.length, 64)
  })

  test('that is undecided when the node stops is dropped', async () => {
    const { receiver, dispatched, state, stop } = setUp()
    state.isReplayed = Promise.resolve(false)
    receiver.message(user('tick', 1))
    Object.assign(state, { settled: false, isAlone: true })
    receiver.message(user('tick', 2))
    stop.abort()
    state.pause.resolve()
    await nextTurn()
    assert.deepEqual(dispatched, [])
  })

  test('with control characters in its name is rejected and counted, without flooding the log', () => {
    const { receiver, dispatched, log } = setUp()
    for (let i = 0; i < 150; i++) receiver.message(user('a\nb', i))
    receiver.message(user('', 1))
    receiver.message(query('a\u0000', 1, 1))
    assert.deepEqual(dispatched, [])
    assert.equal(log.lines.length, 3)
    receiver.message(user('two words', 1))
    assert.equal(dispatched.length, 1, 'plain Serf may send it')
  })
})

describe('a query', () => {
  test('that no handler accepts gets an empty response at once', async () => {
    const { receiver, responses, history, dispatched } = setUp()
    receiver.message(query('load', 7, 1))
    await eventually(() => assert.deepEqual(responses, [{ id: 7, text: '' }]))
    assert.equal(history.since(0)[0]?.type, 'query')
    assert.deepEqual(dispatched, [], 'a query is not dispatched as an event')
  })

  test('goes to the handlers, and gets an empty response if they fail or answer too much', async () => {
    const calls: string[] = []
    const { receiver, responses, log } = setUp({
      answer: async ({ name, serfId, id }) => {
        calls.push(`${name} ${serfId} ${id.split('-')[0]}`)
        if (name === 'broken') throw new Error('boom')
        return Buffer.from(name === 'long' ? 'x'.repeat(970) : 'ok')
      },
    })
    receiver.message(query('load', 1, 5))
    receiver.message(query('broken', 2, 6))
    receiver.message(query('long', 3, 7))
    await eventually(() => assert.equal(responses.length, 3))
    assert.deepEqual(calls, ['load 1 5', 'broken 2 6', 'long 3 7'])
    assert.deepEqual(
      responses.map(({ id, text }) => [id, text]),
      [
        [1, 'ok'],
        [2, ''],
        [3, ''],
      ],
    )
    assert.match(JSON.stringify(log.lines), /boom.*"bytes":970,"limit":963/)
  })

  test('from two members at one Lamport time shares one run, and a late repeat gets an empty response', async () => {
    let runs = 0
    const { receiver, responses, history } = setUp({ answer: async () => Buffer.from(`${++runs}`) })
    receiver.message(query('load', 1, 5))
    receiver.message(query('load', 2, 5))
    await eventually(() => assert.equal(responses.length, 2))
    assert.deepEqual([runs, responses.map(({ text }) => text)], [1, ['1', '1']])
    for (let i = 0; i < 300; i++) receiver.message(query('other', 10 + i, 10 + i))
    receiver.message(query('load', 3, 5))
    await eventually(() => assert.equal(responses.length, 303))
    assert.equal(responses.find(({ id }) => id === 3)?.text, '')
    assert.equal(history.since(0).filter(({ name }) => name === 'load').length, 1)
  })

  test('after a restart of Serf does not get the cached answer of an old one', async () => {
    let runs = 0
    const { receiver, responses, state } = setUp({ answer: async () => Buffer.from(`${++runs}`) })
    state.isAlone = true
    receiver.message(query('load', 1, 1))
    await eventually(() => assert.equal(responses.length, 1))
    state.now += 60_000
    receiver.message(query('load', 2, 1))
    await eventually(() => assert.equal(responses.length, 2))
    assert.deepEqual(
      responses.map(({ text }) => text),
      ['1', '2'],
    )
  })

  test('for `where` or `ports` is answered by the node, and a chunk request is not recorded', async () => {
    const { receiver, responses, history } = setUp({ answer: async () => assert.fail() })
    receiver.message(query('where', 1, 1))
    receiver.message(query('where', 2, 2, 'nonsense'))
    receiver.message(query('ports', 3, 3, '{"digest":"00000000","from":0}'))
    await eventually(() => assert.equal(responses.length, 3))
    const [where, invalid, chunk] = [1, 2, 3].map(
      (id) => responses.find((response) => response.id === id)?.text,
    )
    assert.equal(JSON.parse(where ?? '').ip, '10.0.0.1')
    assert.deepEqual([invalid, chunk], ['', ''])
    assert.deepEqual(
      history.since(0).map(({ name, handled }) => [name, handled[0]?.handler]),
      [
        ['where', 'serfnode'],
        ['where', 'serfnode'],
      ],
    )
  })

  test('that is built in and names another role gets no response, as in 2015', async () => {
    const { receiver, responses } = setUp()
    receiver.message(query('where', 1, 1, '{"role":"db"}'))
    receiver.message(query('where', 2, 2, '{"role":"web"}'))
    await eventually(() => assert.equal(responses[0]?.id, 2))
    assert.equal(responses.length, 1)
  })

  test('whose response Serf rejects is only logged', async () => {
    const { receiver, log } = setUp()
    receiver.message(query('load', 666, 1))
    await eventually(() => assert.match(JSON.stringify(log.lines), /past the deadline/))
  })
})

describe('the lifecycle events', () => {
  test('are `start`, published only once, and `stop`', () => {
    const { receiver, dispatched } = setUp()
    receiver.start()
    receiver.start()
    receiver.stop()
    assert.deepEqual(
      dispatched.map(({ id }) => id),
      ['start-1', 'stop-2'],
    )
  })
})
