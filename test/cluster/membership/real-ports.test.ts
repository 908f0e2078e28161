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

/** As long as a member name may be: it is carried with each answer. */
const ID = 'n'.repeat(128)
const ALL: Ports = advertisablePorts(
  Object.fromEntries(
    Array.from({ length: 2_000 }, (_, at) => [`${10_000 + at * 7}/udp`, [`${50_000 + at * 3}`]]),
  ),
)
const OWN = {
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

describe('three real serfs, of which one has more ports than its tags tell', () => {
  let serfs: RunningSerf[] = []
  let connections: SerfConnection[] = []
  const ended = new AbortController()
  const asked = [0, 0, 0]
  const refused: unknown[] = []

  before(async () => {
    // As nodes have it: with the local profile gossip misses one of three now and then.
    const profile = 'lan'
    serfs = await Promise.all([{}, { name: ID }, {}].map((one) => startSerf({ ...one, profile })))
    connections = await Promise.all(serfs.map(({ rpcPort: port }) => connectSerf({ port })))
    const [first] = connections
    await first?.join(serfs.slice(1).map(({ address }) => address))
    for (const at of [1, 2]) {
      const events = connections[at]!.stream('query', ended.signal)
      void answer(at, events)
      await events.ready
    }
  })
  after(async () => {
    ended.abort()
    for (const connection of connections) connection.close()
    for (const serf of serfs) await serf[Symbol.asyncDispose]()
  })

  const answer = async (at: number, events: AsyncIterable<SerfEvent>): Promise<void> => {
    const connection = connections[at]!
    for await (const event of events) {
      if (event.type !== 'query') continue
      asked[at]! += 1
      const text = answerBuiltinQuery(event.name, Buffer.from(event.payload).toString(), OWN)
      if (at === 1 && text !== undefined) {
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

  test('its answers fit, however long its name, and the third is not bothered', async () => {
    const digest = digestPorts(ALL)
    let code = ''
    for (let from: number | undefined = 0; from !== undefined; ) {
      const part = parsePortChunk(await query(encodeChunkRequest({ digest, from })), from)
      assert.ok(part)
      code += part.code
      from = part.next
    }
    const count = Object.keys(ALL).length
    assert.ok(count > 1_300)
    assert.deepEqual(verifyPorts({ id: ID, count, digest }, code), ALL)
    assert.ok(asked[1]! > 15)
    assert.equal(asked[2], 0)
  })

  test('its plain answers of 2015 fit too', async () => {
    const { ports, more_ports } = JSON.parse(Buffer.from(await query('{"role":"db"}')).toString())
    assert.equal(Object.keys(ports).length + more_ports, Object.keys(ALL).length)
  })

  test('it is silent when it has others than those asked for', async () => {
    const payload = encodeChunkRequest({ digest: 'abcdefgh', from: 0 })
    const request = { id: ID, name: 'ports', payload }
    assert.equal(await queryMember(connections[0]!, request, ended.signal), undefined)
    assert.deepEqual(refused, [])
  })
})
