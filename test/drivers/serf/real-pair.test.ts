// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type {
  QueryRecord,
  QueryRequest,
  SerfConnection,
  SerfEvent,
} from '../../../src/drivers/serf/client.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { type RunningSerf, startSerf } from '../../support/serf.ts'

const all256 = Uint8Array.from({ length: 256 }, (_, index) => index)

describe('two real serfs', () => {
  let agents: RunningSerf[] = []
  let a: SerfConnection
  let b: SerfConnection
  const seen: SerfEvent[] = []
  const stop = new AbortController()
  let watching: Promise<void>

  before(async () => {
    agents = await Promise.all([
      startSerf({ tags: { role: 'asker' } }),
      startSerf({ tags: { role: 'answerer' } }),
    ])
    ;[a, b] = await Promise.all([
      connectSerf({ port: agents[0]!.rpcPort }),
      connectSerf({ port: agents[1]!.rpcPort }),
    ])
    const events = a.stream('*', stop.signal)
    await events.ready
    watching = (async () => {
      for await (const event of events) seen.push(event)
    })()
  })
  after(async () => {
    stop.abort()
    await watching
    a?.close()
    b?.close()
    for (const agent of agents) await agent[Symbol.asyncDispose]()
  })

  const waitForEvent = (type: SerfEvent['type'], name: string) =>
    eventually(() => {
      const isSeen = seen.some((event) =>
        'members' in event
          ? event.type === type && event.members.some((member) => member.name === name)
          : event.type === type && event.name === name,
      )
      assert.ok(isSeen, `${type} ${name} is not among ${seen.map((event) => event.type)}`)
    })

  test('join, and report it as an event', async () => {
    assert.equal(await a.join([agents[1]!.address]), 1)
    assert.equal((await a.members()).length, 2)
    assert.equal((await b.members()).length, 2)
    await waitForEvent('member-join', agents[1]!.name)
  })

  test('deliver an event with its payload unchanged', async () => {
    await b.event('from-b', all256)
    await waitForEvent('user', 'from-b')
    const event = seen.find((event) => event.type === 'user')
    assert.deepEqual(event?.payload, all256)
  })

  test('report changed tags', async () => {
    await b.tags({ set: { version: '2' } })
    await waitForEvent('member-update', agents[1]!.name)
    const [member] = await a.membersFiltered({ tags: { version: '2' } })
    assert.equal(member?.name, agents[1]!.name)
  })

  describe('with a member that responds to queries', () => {
    const done = new AbortController()
    let answering: Promise<void>
    before(async () => {
      const queries = b.stream('query', done.signal)
      await queries.ready
      answering = (async () => {
        for await (const event of queries) {
          if (event.type === 'query') await b.respond(event.id, event.payload.toReversed())
        }
      })()
    })
    after(async () => {
      done.abort()
      await answering
    })

    /** The first `count` records, or all of them until the query's deadline. */
    const runQuery = async (
      request: Omit<QueryRequest, 'name'>,
      count = Number.POSITIVE_INFINITY,
    ): Promise<QueryRecord[]> => {
      const records: QueryRecord[] = []
      for await (const record of a.query({ name: 'turn', timeoutMs: 600_000, ...request })) {
        records.push(record)
        if (records.length === count) break
      }
      return records
    }
    const end = { type: 'done', from: '', payload: new Uint8Array(0) }

    test('a query gets its response, byte for byte, and no ack unless requested', async () => {
      const answer = { type: 'response', from: agents[1]!.name, payload: all256.toReversed() }
      assert.deepEqual(await runQuery({ payload: all256 }, 1), [answer])
    })

    test('a query that requests acks gets one from each member', async () => {
      const records = await runQuery({ payload: 'x', requestAck: true }, 3)
      const acks = records.filter(({ type }) => type === 'ack').map(({ from }) => from)
      assert.deepEqual(acks.sort(), agents.map(({ name }) => name).sort())
    })

    test('a query is filtered by name and by tag', async () => {
      const [other, self] = await Promise.all([
        runQuery(
          { payload: 'x', filterNodes: [agents[1]!.name], filterTags: { role: '^answer' } },
          1,
        ),
        runQuery({ payload: 'x', filterNodes: [agents[0]!.name], timeoutMs: 500 }),
      ])
      assert.deepEqual(
        other.map(({ type }) => type),
        ['response'],
      )
      assert.deepEqual(self, [end])
    })

    test('two concurrent queries get their own responses', async () => {
      const [first, second] = await Promise.all([
        runQuery({ payload: '12' }, 1),
        runQuery({ payload: '34' }, 1),
      ])
      assert.equal(Buffer.from(first[0]!.payload).toString(), '21')
      assert.equal(Buffer.from(second[0]!.payload).toString(), '43')
    })

    test("the default deadline is Serf's own", async () => {
      const start = performance.now()
      const records = await runQuery({ payload: 'x', timeoutMs: undefined })
      assert.deepEqual(records.at(-1), end)
      const took = performance.now() - start
      assert.ok(took > 1_500, `${took} ms`)
    })

    test("a response after the query's deadline is refused", async () => {
      const queries = a.stream('query:late')
      await queries.ready
      for await (const _ of b.query({ name: 'late', timeoutMs: 100 }));
      for await (const event of queries) {
        if (event.type !== 'query') continue
        // Each agent times the deadline itself, so it may not have passed here yet.
        const refused = { code: 'refused', message: /No pending queries/ }
        await eventually(() => assert.rejects(a.respond(event.id, 'x'), refused))
        break
      }
    })

    test('a query id is not valid on another connection', async () => {
      using otherConnection = await connectSerf({ port: agents[0]!.rpcPort })
      const queries = a.stream('query:mine')
      await queries.ready
      const records = b.query({ name: 'mine', timeoutMs: 600_000 })
      for await (const event of queries) {
        if (event.type !== 'query') continue
        await assert.rejects(otherConnection.respond(event.id, 'x'), { code: 'refused' })
        await a.respond(event.id, 'y')
        break
      }
      for await (const record of records) if (record.type === 'response') break
    })

    test('an oversized query is refused', async () => {
      const tooLarge = runQuery({ payload: new Uint8Array(1_100) })
      await assert.rejects(tooLarge, { code: 'refused', message: /^serf query: .*exceeds/ })
    })
  })

  test('a member that leaves is listed as left by the other', async () => {
    await b.leave()
    await eventually(async () => {
      const [member] = await a.membersFiltered({ name: agents[1]!.name })
      assert.equal(member?.status, 'left')
    })
    await waitForEvent('member-leave', agents[1]!.name)
  })
})
