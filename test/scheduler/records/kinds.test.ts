import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createTable } from '../../../src/cluster/store/table.ts'
import type { RecordCodec } from '../../../src/scheduler/records/define-record.ts'
import {
  hostCodec,
  hostSpecCodec,
  moveCodec,
  noticeCodec,
  serviceCodec,
} from '../../../src/scheduler/records/kinds.ts'
import {
  createStateDecoder,
  readVersionVector,
} from '../../../src/scheduler/records/state-reader.ts'
import { CLAIM, FAILURE, HOST, HOST_SPEC, MOVE, NOTICE, REPORT, SERVICE } from './first-release.ts'

const assertRoundTrip = <Value>(codec: RecordCodec<Value>, stored: object): void => {
  const decoded = codec.decode(stored)
  assert.ok(decoded)
  assert.equal(JSON.stringify(codec.encode(decoded)), JSON.stringify(stored))
}

const tableWith = (records: Record<string, unknown>) => {
  const table = createTable({ by: 'h1', incarnation: '1', now: () => 1 })
  for (const [key, value] of Object.entries(records)) table.put(key, value)
  return table
}

describe('the record codec', () => {
  test('encodes each kind of record exactly as it was stored', () => {
    assertRoundTrip(serviceCodec, SERVICE)
    assertRoundTrip(hostCodec, HOST)
    assertRoundTrip(hostSpecCodec, HOST_SPEC)
    assertRoundTrip(moveCodec, MOVE)
    assertRoundTrip(noticeCodec, NOTICE)
  })

  test('decodes stored keys and fields to their in-memory names', () => {
    const table = tableWith({
      'service/shop/web': SERVICE,
      'host/h1': HOST,
      'order/h1': HOST_SPEC,
      'move/shop/web/1': MOVE,
      'notice/twice/shop/web': NOTICE,
    })
    const { services, hosts, hostSpecs, moves, notices } = createStateDecoder()(table.all())
    assert.deepEqual(services.get('shop/web'), {
      spec: SERVICE.spec,
      home: 'h1',
      fileReplicas: 3,
      converged: false,
      rollbackTarget: SERVICE.before,
      rollbackHome: 'h2',
      lastStable: SERVICE.previous,
      isRollback: true,
      rolloutFailure: FAILURE,
      deleting: false,
      versionVector: { h1: 2, h2: 1 },
    })
    const { proxyPort, isSyncing, dataUsedAt, ports, claims = {} } = hosts.get('h1') ?? {}
    assert.deepEqual(
      [proxyPort, isSyncing, dataUsedAt, ports],
      [7840, false, HOST.used, { shop: { configHash: 'abc123', error: 'port 8080 is in use' } }],
    )
    assert.deepEqual(claims['shop/web/1'], {
      phase: 'active',
      claimedAt: CLAIM.born,
      reason: CLAIM.why,
      revision: 3,
      report: REPORT,
    })
    assert.deepEqual(
      Object.values(claims).map(({ phase }) => phase),
      ['active', 'pending', 'suspended', 'releasing'],
    )
    assert.equal(hostSpecs.get('h1')?.forgottenUntil, 5)
    assert.deepEqual(moves.get('shop/web/1'), { claimedAt: 7, to: 'h2' })
    assert.deepEqual(notices.get('twice/shop/web'), NOTICE)
  })

  test("keeps a newer host's fields, even one that has an in-memory name", () => {
    const service = { ...SERVICE, spec: { ...SERVICE.spec, gpu: 1 }, added: 1, converged: 'soon' }
    assertRoundTrip(serviceCodec, service)
    assert.equal(serviceCodec.decode(service)?.converged, false)
    const claims = { 'shop/web/1': { ...CLAIM, added: 1, copy: { ...REPORT, added: 1 } } }
    assertRoundTrip(hostCodec, { ...HOST, added: 1, claims })
    assertRoundTrip(hostSpecCodec, { ...HOST_SPEC, added: 1 })
  })

  test('checks and keeps keys that are special to JavaScript objects', () => {
    for (const key of ['constructor', '__proto__']) {
      assertRoundTrip(hostSpecCodec, { labels: { [key]: 'x' } })
      assertRoundTrip(hostCodec, { ...HOST, claims: { [key]: CLAIM } })
      assert.equal(hostSpecCodec.decode({ labels: { [key]: 1 } }), undefined)
    }
  })

  test('rejects arrays for objects and infinite numbers, and mistakes no phase for ours by its in-memory name', () => {
    assert.equal(hostSpecCodec.decode([]), undefined)
    assert.equal(hostSpecCodec.decode({ labels: [] }), undefined)
    assert.equal(moveCodec.decode(JSON.parse('{"born":1e999,"to":"h2"}')), undefined)
    const claims = { 'shop/web/1': { ...CLAIM, phase: 'active' } }
    assert.notEqual(hostCodec.decode({ ...HOST, claims })!.claims['shop/web/1']!.phase, 'active')
  })

  test('treats a tombstone as no service, but keeps its project and version vector', () => {
    const tombstone = serviceCodec.encode({ versionVector: { h1: 2 } })
    assert.deepEqual(tombstone, { wishes: { h1: 2 } })
    const table = tableWith({ 'service/shop/web': tombstone })
    const { services, projects } = createStateDecoder()(table.all())
    assert.deepEqual([services.size, [...projects]], [0, ['shop']])
    assert.deepEqual(readVersionVector(table, 'shop/web'), { h1: 2 })
  })

  test('returns the same object for a record until it is written again', () => {
    const [table, decode] = [tableWith({ 'host/h1': HOST }), createStateDecoder()]
    const host = () => decode(table.all()).hosts.get('h1')
    const first = host()
    assert.equal(host(), first)
    table.put('host/h1', { ...HOST })
    assert.notEqual(host(), first)
  })
})
