// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { parseMember } from '../../../../src/cluster/catalog/member.ts'
import type { SerfConnection } from '../../../../src/drivers/serf/client.ts'
import { maxQueryBytes } from '../../../../src/events/bus/queries/recipients.ts'
import { createQueryRunner } from '../../../../src/events/bus/queries/run-query.ts'
import type { MemberQueryFilter } from '../../../../src/events/bus/types.ts'
import { connectSerf } from '../../../support/connect-serf.ts'
import { eventually } from '../../../support/eventually.ts'
import { type RunningSerf, startSerf } from '../../../support/serf.ts'

/** So long that a test ends only because nobody waits for it. */
const AN_HOUR_MS = 3_600_000

describe('asking three real serfs', () => {
  const names = ['ask-a', 'ask-b', 'ask-c']
  const serfs: RunningSerf[] = []
  const connections: SerfConnection[] = []
  const ended = new AbortController()
  let commands: SerfConnection

  /** Answers `load` with its name, and everything else with zero bytes. */
  const answering = async (serf: RunningSerf): Promise<void> => {
    const connection = await connectSerf({ port: serf.rpcPort })
    connections.push(connection)
    const events = connection.stream('query', ended.signal)
    await events.ready
    const answerAll = async (): Promise<void> => {
      for await (const event of events) {
        if (event.type !== 'query') continue
        const text = event.name === 'load' ? serf.name : ''
        await connection.respond(event.id, Buffer.from(text))
      }
    }
    // The end may come between a question and its answer.
    void answerAll().catch((error) => {
      if (!ended.signal.aborted) throw error
    })
  }
  before(async () => {
    for (const name of names) {
      const tags = { name, role: name === 'ask-b' ? 'd.b' : 'dxb', timestamp: '1.000' }
      serfs.push(await startSerf({ name, tags, profile: 'lan' }))
    }
    for (const serf of serfs) await answering(serf)
    commands = await connectSerf({ port: serfs[0]!.rpcPort })
    connections.push(commands)
    await commands.join(serfs.slice(1).map(({ address }) => address))
    await eventually(async () => assert.equal((await commands.members()).length, 3))
  })
  after(async () => {
    ended.abort()
    for (const connection of connections) connection.close()
    for (const serf of serfs) await serf[Symbol.asyncDispose]()
  })

  const ask = async (name: string, filter: MemberQueryFilter = {}) => {
    const asking = createQueryRunner({
      self: 'ask-a',
      serf: () => commands,
      members: async () => (await commands.members()).map((one) => parseMember(one).member),
    })
    const records = []
    const request = { name, payload: Buffer.alloc(0), filter, timeoutMs: AN_HOUR_MS }
    for await (const record of asking(request, ended.signal)) records.push(record)
    const answers = records.flatMap((one) => (one.type === 'answer' ? [one.name] : [])).sort()
    return { answers, end: records.at(-1) }
  }

  test('ends when all have answered, be it with zero bytes', async () => {
    const load = await ask('load')
    assert.deepEqual(load.answers, names)
    const none = await ask('nothing')
    assert.deepEqual(none.end, { type: 'end', answered: 0, none: 3, silent: [] })
  })

  test('of a role reaches that role alone, a dot being a dot', async () => {
    assert.deepEqual((await ask('load', { role: 'd.b' })).answers, ['ask-b'])
    assert.deepEqual((await ask('load', { nodes: ['ask-c'] })).answers, ['ask-c'])
    assert.deepEqual((await ask('load', { tags: { name: 'ask-a' } })).answers, ['ask-a'])
  })

  test('with a payload that just fits by our count is taken by serf', async () => {
    const filters = [
      {},
      {
        filterNodes: ['ask-a', 'ask-b'],
        filterTags: { role: '^d\\.b$', name: `^${'x'.repeat(60)}$` },
      },
    ]
    for (const filter of filters) {
      const room = maxQueryBytes('load', 'ask-a', filter)
      const query = { name: 'load', ...filter, timeoutMs: AN_HOUR_MS }
      await commands.query({ ...query, payload: Buffer.alloc(room) }).ready
      await assert.rejects(
        commands.query({ ...query, payload: Buffer.alloc(room + 20) }).ready,
        /query exceeds limit of 1024 bytes/,
      )
    }
  })
})
