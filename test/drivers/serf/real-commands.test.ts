// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { after, before, describe, test } from 'node:test'
import type { SerfConnection, SerfEvent, SerfUserEvent } from '../../../src/drivers/serf/client.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { type RunningSerf, startSerf } from '../../support/serf.ts'

// Over 31 bytes, where msgpack switches to another string format.
const authKey = 'a key of more than thirty-one characters, ü'
const all256 = Uint8Array.from({ length: 256 }, (_, index) => index)

describe('one real serf', () => {
  let agent: RunningSerf
  let serf: SerfConnection
  before(async () => {
    agent = await startSerf({ authKey, tags: { role: 'web', long: 'x'.repeat(60) } })
    serf = await connectSerf({ port: agent.rpcPort, authKey })
  })
  after(async () => {
    serf?.close()
    await agent?.[Symbol.asyncDispose]()
  })
  const connectAgain = () => connectSerf({ port: agent.rpcPort, authKey })

  test('refuses a wrong or missing auth key while connecting', async () => {
    const { rpcPort: port } = agent
    await assert.rejects(connectSerf({ port, authKey: 'wrong' }), {
      code: 'auth',
      retryable: false,
      message: `connect to serf at 127.0.0.1:${port}`,
    })
    await assert.rejects(connectSerf({ port }), { code: 'auth', message: /none was given/ })
  })

  test('lists itself as a member', async () => {
    const [self, ...others] = await serf.members()
    assert.deepEqual(others, [])
    assert.deepEqual(
      { ...self, tags: { ...self?.tags } },
      {
        name: agent.name,
        addr: '127.0.0.1',
        port: Number(agent.address.split(':')[1]),
        tags: { role: 'web', long: 'x'.repeat(60) },
        status: 'alive',
      },
    )
  })

  test('filters members with expressions that match the whole value', async () => {
    const count = async (filter: Parameters<SerfConnection['membersFiltered']>[0]) =>
      (await serf.membersFiltered(filter)).length
    assert.equal(await count({}), 1)
    assert.equal(await count({ name: agent.name, status: 'alive', tags: { role: 'w.b' } }), 1)
    assert.equal(await count({ tags: { role: 'we' } }), 0)
    assert.equal(await count({ tags: { role: '' } }), 0)
    assert.equal(await count({ tags: { role: 'db|web' } }), 1)
    // Without a group this would be `^we` or `db$`.
    assert.equal(await count({ tags: { role: 'we|db' } }), 0)
    assert.equal(await count({ status: 'left|failed' }), 0)
  })

  test('hangs up on an invalid expression, and the error names the cause', async () => {
    const serf = await connectAgain()
    await assert.rejects(serf.membersFiltered({ name: '[' }), {
      code: 'closed',
      message: /not a valid \(Go\) regular expression/,
    })
    assert.equal((await serf.closed)?.code, 'closed')
  })

  test('sets and removes tags, including ones with unusual names', async () => {
    const before = (await serf.members())[0]!.tags
    const set = { größe: '💡', constructor: 'c', ['__proto__']: 'p', empty: '' }
    await serf.tags({ set })
    const { tags } = (await serf.members())[0]!
    assert.deepEqual(Object.entries(tags).sort(), Object.entries({ ...before, ...set }).sort())
    await serf.tags({ remove: Object.keys(set) })
    assert.deepEqual((await serf.members())[0]!.tags, before)
  })

  test('refuses tags over the size limit', async () => {
    await assert.rejects(serf.tags({ set: { big: 'x'.repeat(600) } }), {
      code: 'refused',
      message: /^serf tags: .*exceeds limit/,
    })
  })

  test('returns its stats', async () => {
    const stats = await serf.stats()
    assert.equal(stats['agent']?.['name'], agent.name)
    assert.equal(stats['serf']?.['members'], '1')
    assert.equal(stats['serf']?.['health_score'], '0')
  })

  test('streams events with their payloads and flags unchanged', async () => {
    using streaming = await connectAgain()
    const events = streaming.stream('user')
    await events.ready
    const sent: [string, Uint8Array | string | undefined, boolean][] = [
      ['all', all256, false],
      ['a name of more than thirty-one characters', new Uint8Array(400).fill(0xff), false],
      ['ünï💡', 'tëxt', false],
      ['none', undefined, false],
      ['empty', new Uint8Array(0), true],
    ]
    for (const [name, payload, coalesce] of sent) await serf.event(name, payload, { coalesce })
    const received = await take(events, sent.length)
    const actual = received.map((event) => {
      assert.equal(event.type, 'user')
      const { name, payload, coalesce } = event as SerfUserEvent
      return [name, payload, coalesce]
    })
    const bytes = (payload: Uint8Array | string | undefined) =>
      typeof payload === 'string'
        ? new TextEncoder().encode(payload)
        : (payload ?? new Uint8Array(0))
    const expected = sent.map(([name, payload, coalesce]) => [name, bytes(payload), coalesce])
    assert.deepEqual(actual, expected)
  })

  test('streams a burst of 300 local events without loss', async () => {
    using streaming = await connectAgain()
    const events = streaming.stream('user:burst')
    await events.ready
    const names = Array.from({ length: 300 }, (_, index) => String(index))
    await Promise.all(names.map((name) => serf.event('burst', name)))
    const received = (await take(events, 300)) as SerfUserEvent[]
    const actual = received.map(({ payload }) => new TextDecoder().decode(payload))
    assert.deepEqual(actual.sort(), names.sort())
    assert.equal(events.dropped, 0)
  })

  test('stops an aborted stream, and the connection stays usable', async () => {
    using streaming = await connectAgain()
    const stop = new AbortController()
    const events = streaming.stream('user', stop.signal)
    await events.ready
    await serf.event('before', '')
    for await (const event of events) {
      assert.equal((event as SerfUserEvent).name, 'before')
      stop.abort()
    }
    await serf.event('after', '')
    assert.equal((await streaming.members()).length, 1)

    const again = streaming.stream('user')
    await again.ready
    await serf.event('again', '')
    const [event] = await take(again, 1)
    assert.equal((event as SerfUserEvent).name, 'again')
  })

  test('refuses an event that is too large', async () => {
    await assert.rejects(serf.event('big', new Uint8Array(600)), {
      code: 'refused',
      message: /^serf event: .*exceeds/,
    })
  })

  test('refuses an unknown event filter', async () => {
    await assert.rejects(serf.stream('party').ready, {
      code: 'refused',
      message: 'serf stream: Invalid event filter',
    })
    assert.equal((await serf.members()).length, 1)
  })

  test('streams its log to one monitor per connection', async () => {
    using monitoring = await connectAgain()
    const lines = monitoring.monitor('INFO')
    await lines.ready
    await assert.rejects(monitoring.monitor('debug').ready, { message: /Monitor already exists/ })
    await serf.event('seen-in-the-log', '')
    for await (const line of lines) if (line.includes('user-event: seen-in-the-log')) break
    assert.equal((await monitoring.members()).length, 1)
  })

  test('refuses a response to an unknown query id', async () => {
    await assert.rejects(serf.respond(99, ''), {
      code: 'refused',
      message: 'serf respond: No pending queries matching ID',
    })
  })

  test("refuses key commands without encryption, and returns each member's message", async () => {
    await assert.rejects(serf.listKeys(), (error: Error & { facts: Record<string, unknown> }) => {
      const { messages, ...counts } = error.facts as { messages: Record<string, string> }
      assert.deepEqual(counts, { numNodes: 1, numErr: 1, numResp: 1 })
      assert.match(messages[agent.name] ?? '', /Keyring is empty/)
      return true
    })
  })

  test('fails to join a closed port', async () => {
    await assert.rejects(serf.join(['127.0.0.1:1']), {
      code: 'refused',
      retryable: true,
      message: /^serf join: 1 error occurred: \* Failed to join 127.0.0.1:1: .*refused$/,
    })
  })

  test('handles many concurrent commands on one connection', async () => {
    const responses = await Promise.all(
      Array.from({ length: 200 }, (_, index) => (index % 2 ? serf.members() : serf.stats())),
    )
    assert.ok(responses.every((response, index) => Array.isArray(response) === (index % 2 === 1)))
  })

  // Must be last, since the agent exits.
  test('leaves when asked, with exit code 0', async () => {
    await serf.leave()
    assert.equal((await serf.closed)?.code, 'closed')
    assert.deepEqual(await agent.exited, { code: 0, signal: null })
  })
})

describe('a real serf', () => {
  test('that is killed ends the stream and pending requests', async () => {
    await using agent = await startSerf()
    const serf = await connectSerf({ port: agent.rpcPort })
    const events = serf.stream('*')
    await events.ready
    await suspend(agent)
    const waiting = assert.rejects(serf.members(), { code: 'closed', retryable: true })
    agent.kill('SIGKILL')
    await waiting
    await agent.exited
    await assert.rejects(
      async () => {
        for await (const _ of events);
      },
      { code: 'closed' },
    )
    assert.equal((await serf.closed)?.code, 'closed')
    await assert.rejects(connectSerf({ port: agent.rpcPort }), { code: 'connect' })
  })

  test('that is paused makes commands time out, and serves the connection again afterwards', async () => {
    await using agent = await startSerf()
    using serf = await connectSerf({ port: agent.rpcPort, timeoutMs: 10_000 })
    await suspend(agent)
    const timedOut = { code: 'timeout' }
    await Promise.all([
      assert.rejects(serf.members(), timedOut),
      assert.rejects(serf.stats(), timedOut),
    ])
    agent.kill('SIGCONT')
    const name = await eventually(async () => (await serf.members())[0]?.name)
    assert.equal(name, agent.name)
  })
})

/** Waits until SIGSTOP has reached every thread. */
const suspend = async (agent: RunningSerf) => {
  agent.kill('SIGSTOP')
  await eventually(async () => {
    for (const thread of await readdir(`/proc/${agent.pid}/task`)) {
      const stat = await readFile(`/proc/${agent.pid}/task/${thread}/stat`, 'utf8')
      assert.match(stat, /\) T /)
    }
  })
}

const take = async (events: AsyncIterable<SerfEvent>, count: number): Promise<SerfEvent[]> => {
  const received: SerfEvent[] = []
  for await (const event of events) {
    received.push(event)
    if (received.length === count) break
  }
  return received
}
