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

/** Long enough that a test finishes only if nothing waits for it. */
const AN_HOUR_MS = 3_600_000

describe('a query among three real Serf agents', () => {
  const names = ['ask-a', 'ask-b', 'ask-c']
  const serfs: RunningSerf[] = []
  const connections: SerfConnection[] = []
  const stop = new AbortController()
  let commands: SerfConnection

  /** Answers `load` with the agent's name, and everything else with zero bytes. */
  const startResponder = async (serf: RunningSerf): Promise<void> => {
    const connection = await connectSerf({ port: serf.rpcPort })
    connections.push(connection)
    const events = connection.stream('query', stop.signal)
    await events.ready
    const answerAll = async (): Promise<void> => {
      for await (const event of events) {
        if (event.type !== 'query') continue
        const text = event.name === 'load' ? serf.name : ''
        await connection.respond(event.id, Buffer.from(text))
      }
    }
    // The test may end between a query and its response.
    void answerAll().catch((error) => {
      if (!stop.signal.aborted) throw error
    })
  }
  before(async () => {
    for (const name of names) {
      const tags = { name, role: name === 'ask-b' ? 'd.b' : 'dxb', timestamp: '1.000' }
      serfs.push(await startSerf({ name, tags, profile: 'lan' }))
    }
    for (const serf of serfs) await startResponder(serf)
    commands = await connectSerf({ port: serfs[0]!.rpcPort })
    connections.push(commands)
    await commands.join(serfs.slice(1).map(({ address }) => address))
    await eventually(async () => assert.equal((await commands.members()).length, 3))
  })
  after(async () => {
    stop.abort()
    for (const connection of connections) connection.close()
    for (const serf of serfs) await serf[Symbol.asyncDispose]()
  })

  const queryCluster = async (name: string, filter: MemberQueryFilter = {}) => {
    const runQuery = createQueryRunner({
      self: 'ask-a',
      serf: () => commands,
      members: async () => (await commands.members()).map((listed) => parseMember(listed).member),
    })
    const records = []
    const request = { name, payload: Buffer.alloc(0), filter, timeoutMs: AN_HOUR_MS }
    for await (const record of runQuery(request, stop.signal)) records.push(record)
    const answers = records
      .flatMap((record) => (record.type === 'answer' ? [record.name] : []))
      .sort()
    return { answers, end: records.at(-1) }
  }

  test('ends when all have responded, even with zero bytes', async () => {
    const load = await queryCluster('load')
    assert.deepEqual(load.answers, names)
    const none = await queryCluster('nothing')
    assert.deepEqual(none.end, { type: 'end', answered: 0, none: 3, silent: [] })
  })

  test('reaches only the filtered members, and matches a dot literally', async () => {
    assert.deepEqual((await queryCluster('load', { role: 'd.b' })).answers, ['ask-b'])
    assert.deepEqual((await queryCluster('load', { nodes: ['ask-c'] })).answers, ['ask-c'])
    assert.deepEqual((await queryCluster('load', { tags: { name: 'ask-a' } })).answers, ['ask-a'])
  })

  test('is accepted by Serf with a payload of exactly the computed maximum', async () => {
    const filters = [
      {},
      {
        filterNodes: ['ask-a', 'ask-b'],
        filterTags: { role: '^d\\.b$', name: `^${'x'.repeat(60)}$` },
      },
    ]
    for (const filter of filters) {
      const limit = maxQueryBytes('load', 'ask-a', filter)
      const query = { name: 'load', ...filter, timeoutMs: AN_HOUR_MS }
      await commands.query({ ...query, payload: Buffer.alloc(limit) }).ready
      await assert.rejects(
        commands.query({ ...query, payload: Buffer.alloc(limit + 20) }).ready,
        /query exceeds limit of 1024 bytes/,
      )
    }
  })
})
