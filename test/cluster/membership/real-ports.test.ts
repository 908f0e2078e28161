// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Ports } from '../../../src/cluster/catalog/catalog.ts'
import { digestPorts, verifyPorts } from '../../../src/cluster/catalog/more-ports.ts'
import { encodeChunkRequest, parsePortChunk } from '../../../src/cluster/catalog/port-chunks.ts'
import { advertisablePorts } from '../../../src/cluster/catalog/port-ranges.ts'
import { queryMember } from '../../../src/cluster/membership/query-member.ts'
import type { SerfConnection, SerfEvent } from '../../../src/drivers/serf/client.ts'
import { answerBuiltinQuery } from '../../../src/events/bus/queries/builtin-queries.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { type RunningSerf, startSerf } from '../../support/serf.ts'

/** The longest possible member name, which each answer has to carry. */
const ID = 'n'.repeat(128)
const ALL: Ports = advertisablePorts(
  Object.fromEntries(
    Array.from({ length: 2_000 }, (_, index) => [
      `${10_000 + index * 7}/udp`,
      [`${50_000 + index * 3}`],
    ]),
  ),
)
const RESPONDER = {
  id: ID,
  name: 'db',
  role: 'db',
  ports: ALL,
  timestamp: '1',
  rpc_port: 7373,
  serf_ip: '10.0.0.1',
  serf_port: '7946',
  service_ip: '10.0.0.1',
  service_port: '0',
}

describe('fetching ports from a real Serf agent', () => {
  let serfs: RunningSerf[] = []
  let connections: SerfConnection[] = []
  const ended = new AbortController()
  const queryCounts = [0, 0, 0]
  const refused: unknown[] = []

  before(async () => {
    // As in nodes. With the local profile, gossip occasionally misses one of three members.
    const profile = 'lan'
    serfs = await Promise.all(
      [{}, { name: ID }, {}].map((options) => startSerf({ ...options, profile })),
    )
    connections = await Promise.all(serfs.map(({ rpcPort: port }) => connectSerf({ port })))
    const [first] = connections
    await first?.join(serfs.slice(1).map(({ address }) => address))
    for (const index of [1, 2]) {
      const events = connections[index]!.stream('query', ended.signal)
      void answer(index, events)
      await events.ready
    }
  })
  after(async () => {
    ended.abort()
    for (const connection of connections) connection.close()
    for (const serf of serfs) await serf[Symbol.asyncDispose]()
  })

  const answer = async (index: number, events: AsyncIterable<SerfEvent>): Promise<void> => {
    const connection = connections[index]!
    for await (const event of events) {
      if (event.type !== 'query') continue
      queryCounts[index]! += 1
      const text = answerBuiltinQuery(event.name, Buffer.from(event.payload).toString(), RESPONDER)
      if (index === 1 && text !== undefined) {
        await connection.respond(event.id, Buffer.from(text)).catch((error) => refused.push(error))
      }
    }
  }
  const query = async (payload: string): Promise<Uint8Array> => {
    const answer = await queryMember(
      connections[0]!,
      { id: ID, name: 'ports', payload },
      ended.signal,
    )
    assert.ok(answer, `no answer to ${payload}: ${refused}`)
    return answer
  }

  test('fits every chunk into an answer despite a long name, and queries no other member', async () => {
    const digest = digestPorts(ALL)
    let code = ''
    for (let from: number | undefined = 0; from !== undefined; ) {
      const chunk = parsePortChunk(await query(encodeChunkRequest({ digest, from })), from)
      assert.ok(chunk)
      code += chunk.code
      from = chunk.next
    }
    const count = Object.keys(ALL).length
    assert.ok(count > 1_300)
    assert.deepEqual(verifyPorts({ id: ID, count, digest }, code), ALL)
    assert.ok(queryCounts[1]! > 15)
    assert.equal(queryCounts[2], 0)
  })

  test('fits the plain answer of the 2015 version too', async () => {
    const { ports, more_ports } = JSON.parse(Buffer.from(await query('{"role":"db"}')).toString())
    assert.equal(Object.keys(ports).length + more_ports, Object.keys(ALL).length)
  })

  test('gets no answer for a digest that does not match', async () => {
    const payload = encodeChunkRequest({ digest: 'abcdefgh', from: 0 })
    const request = { id: ID, name: 'ports', payload }
    assert.equal(await queryMember(connections[0]!, request, ended.signal), undefined)
    assert.deepEqual(refused, [])
  })
})
