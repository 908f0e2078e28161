import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createQueryRunner } from '../../../../src/events/bus/queries/run-query.ts'
import type { MemberQueryFilter } from '../../../../src/events/bus/types.ts'
import { member } from '../member.ts'
import { runFakeQuery } from './fake-query.ts'

const [a, b] = [member('a'), member('b')]

describe("a query's filter", () => {
  const sentFor = async (filter: MemberQueryFilter) => {
    const db = member('db', { tags: { ...a.tags, role: 'd.b+c' }, role: 'd.b+c' })
    return (await runFakeQuery([a, b, db], [], { filter, doneMs: 1 })).requests[0]
  }

  test('turns a role and tags into anchored, escaped expressions', async () => {
    const sent = await sentFor({ role: 'd.b+c', tags: { name: 'a' } })
    assert.deepEqual(sent && 'filterTags' in sent && sent.filterTags, {
      role: '^d\\.b\\+c$',
      name: '^a$',
    })
    assert.ok(sent && !('filterNodes' in sent), 'no empty list')
    assert.deepEqual(Object.keys((await sentFor({})) ?? {}), ['name', 'payload', 'requestAck'])
  })

  test('is narrowed to the role that a built-in query names', async () => {
    const db = member('db', { tags: { ...a.tags, role: 'db' } })
    const request = { name: 'where', payload: Buffer.from('{"role":"db"}') }
    const { end, requests } = await runFakeQuery([a, db], [{ from: db.id, text: 'x' }], request)
    assert.deepEqual(end, { type: 'end', answered: 1, none: 0, silent: [] })
    assert.deepEqual(Object.values(requests[0] ?? {})[2], { role: '^db$' })
    const neither = await runFakeQuery([a, db], [], { ...request, filter: { role: 'web' } })
    assert.deepEqual(neither.requests, [])
  })

  test('accepts node names and member ids', async () => {
    const sent = await sentFor({ nodes: ['a', 'b.000001'] })
    assert.deepEqual(sent && 'filterNodes' in sent && sent.filterNodes, ['a.000001', 'b.000001'])
  })

  test('is never sent if any part is empty or invalid', () => {
    const runQuery = createQueryRunner({
      self: 'a.000001',
      serf: () => assert.fail(),
      members: () => assert.fail(),
    })
    const invalid: MemberQueryFilter[] = [
      { nodes: [] },
      { nodes: [''] },
      { nodes: ['a', ''] },
      { role: '' },
      { tags: {} },
      { tags: { '': 'x' } },
      { tags: { x: '' } },
      { role: 'a\u0000b' },
      { tags: { x: '\n' } },
      ...[{ nodes: [7] }, { role: 7 }, { tags: { x: null } }].map(
        (filter) => filter as unknown as MemberQueryFilter,
      ),
    ]
    for (const filter of invalid) {
      assert.throws(
        () => runQuery({ name: 'load', payload: Buffer.alloc(0), filter }, AbortSignal.abort()),
        { name: 'EventError', code: 'filter' },
        JSON.stringify(filter),
      )
    }
  })

  test('is rejected with too many names or tags, before any member is looked up', () => {
    const runQuery = createQueryRunner({
      self: 'a.000001',
      serf: () => assert.fail(),
      members: () => assert.fail(),
    })
    const tags = Object.fromEntries(Array.from({ length: 25_000 }, (_, i) => [`t${i}`, 'x']))
    for (const filter of [{ nodes: Array.from({ length: 101 }, () => 'a') }, { tags }]) {
      assert.throws(
        () => runQuery({ name: 'load', payload: Buffer.alloc(0), filter }, AbortSignal.abort()),
        { code: 'filter', message: /expected .*1 to (100 names|16 tags)/ },
      )
    }
  })

  test('reports a name that is unknown, or belongs to a failed member', async () => {
    const dead = member('d', { status: 'failed' })
    await assert.rejects(runFakeQuery([a, dead], [], { filter: { nodes: ['a', 'zoo'] } }), {
      code: 'no-member',
      message: 'recipient zoo: no member of that name',
    })
    await assert.rejects(runFakeQuery([a, dead], [], { filter: { nodes: ['d'] } }), {
      code: 'no-member',
      message: 'recipient d: it is failed',
    })
  })
})

describe('a query', () => {
  test('with an invalid name, size or timeout is rejected before it reaches Serf', async () => {
    for (const name of ['', 'a b', 'x'.repeat(65), '_serf_ping', 'é']) {
      await assert.rejects(runFakeQuery([a], [], { name }), { code: 'name' })
    }
    for (const timeoutMs of [0, -1, 0.5, Number.NaN, 3_600_001]) {
      await assert.rejects(runFakeQuery([a], [], { timeoutMs }), { code: 'timeout' })
    }
    const { requests } = await runFakeQuery([a], [{ from: a.id }], { payload: Buffer.alloc(890) })
    assert.equal(requests.length, 1)
    await assert.rejects(runFakeQuery([a], [], { payload: Buffer.alloc(900) }), {
      code: 'payload-size',
      message: 'query load: the payload has 900 bytes, at most 896 fit with this name and filter',
    })
    const many = Array.from({ length: 100 }, (_, i) => member(`a-long-name-${i}`))
    await assert.rejects(runFakeQuery(many, [], { filter: { nodes: many.map(({ id }) => id) } }), {
      code: 'payload-size',
      message: /its filter is \d+ bytes too long for serf/,
    })
  })
})
