import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { digestPorts } from '../../../../src/cluster/catalog/more-ports.ts'
import { encodeChunkRequest } from '../../../../src/cluster/catalog/port-chunks.ts'
import {
  answerBuiltinQuery,
  type LocalNodeInfo,
} from '../../../../src/events/bus/queries/builtin-queries.ts'

const localNode: LocalNodeInfo = {
  id: 'db-1.abc123',
  name: 'db-1',
  role: 'db',
  ports: { '3306/tcp': ['3306'], '53/udp': ['53'] },
  serf_ip: '10.0.0.1',
  serf_port: '7946',
  service_ip: '10.0.0.2',
  service_port: '0',
  timestamp: '1.000',
  rpc_port: 7373,
}
const manyPorts = (count: number) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, i) => [`${20_000 + i}/tcp`, [`${20_000 + i}`]]),
  )
const query = (name: string, payload: string, node = localNode) => {
  const answer = answerBuiltinQuery(name, payload, node)
  return answer === undefined ? undefined : JSON.parse(answer)
}

describe('the built-in queries', () => {
  test('`where` returns the addresses of the node, and all of its info', () => {
    const answer = query('where', '{"role":"db"}')
    assert.equal(answer.ip, '10.0.0.1')
    assert.equal(answer.advertise, '10.0.0.1:7946')
    assert.equal(answer.bind, '0.0.0.0:7946')
    assert.equal(answer.rpc, '127.0.0.1:7373')
    const { rpc_port: _, ...info } = localNode
    for (const [key, value] of Object.entries(info)) assert.deepEqual(answer[key], value)
  })

  test('`ports` returns the address of the service, and its ports with their protocols', () => {
    const answer = query('ports', '{"role":"db"}')
    assert.equal(answer.ip, '10.0.0.2')
    assert.deepEqual(answer.ports, localNode.ports)
  })

  test('are answered by the requested role, or by every role if none is given', () => {
    assert.equal(query('where', '{"role":"web"}'), undefined)
    assert.ok(query('where', ''))
    for (const invalid of ['{"role"', '[]', 'null', '"db"', '{"rule":"db"}']) {
      assert.equal(query('ports', invalid), undefined)
    }
    assert.equal(query('uptime', '{"role":"db"}'), undefined)
  })

  test("fit Serf's limit even with many ports, and count the omitted ones", () => {
    for (const count of [40, 45, 300]) {
      const allPorts = manyPorts(count)
      const node = { ...localNode, ports: allPorts }
      const where = answerBuiltinQuery('where', '', node) ?? ''
      assert.ok(Buffer.byteLength(where) < 970)
      assert.equal(JSON.parse(where).ip, '10.0.0.1')
      assert.ok((answerBuiltinQuery('ports', '{"role":"db"}', node) ?? '').length < 970)
      const { ip, ports, more_ports = 0 } = query('ports', '{"role":"db"}', node)
      assert.equal(ip, '10.0.0.2')
      const listed = Object.keys(ports).length
      assert.ok(listed >= 40)
      assert.equal(listed + more_ports, count)
      assert.deepEqual({ ...allPorts, ...ports }, allPorts)
    }
  })

  test('`ports` returns a compact chunk of the port list to another node', () => {
    const ports = manyPorts(300)
    const payload = encodeChunkRequest({ digest: digestPorts(ports), from: 0 })
    assert.deepEqual(query('ports', payload, { ...localNode, ports }), { code: '20000-20299t' })
    assert.equal(query('ports', payload), undefined, 'the digest no longer matches')
    assert.equal(query('where', payload, { ...localNode, ports }), undefined)
  })
})
