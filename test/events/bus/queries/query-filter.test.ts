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

  test('of a role and tags becomes a quoted expression for the whole value', async () => {
    const sent = await sentFor({ role: 'd.b+c', tags: { name: 'a' } })
    assert.deepEqual(sent && 'filterTags' in sent && sent.filterTags, {
      role: '^d\\.b\\+c$',
      name: '^a$',
    })
    assert.ok(sent && !('filterNodes' in sent), 'no empty list')
    assert.deepEqual(Object.keys((await sentFor({})) ?? {}), ['name', 'payload', 'requestAck'])
  })

  test('goes to the role alone that a query of 2015 names', async () => {
    const db = member('db', { tags: { ...a.tags, role: 'db' } })
    const asked = { name: 'where', payload: Buffer.from('{"role":"db"}') }
    const { end, requests } = await runFakeQuery([a, db], [{ from: db.id, text: 'x' }], asked)
    assert.deepEqual(end, { type: 'end', answered: 1, none: 0, silent: [] })
    assert.deepEqual(Object.values(requests[0] ?? {})[2], { role: '^db$' })
    const neither = await runFakeQuery([a, db], [], { ...asked, filter: { role: 'web' } })
    assert.deepEqual(neither.requests, [])
  })

  test('of nodes takes human names and member names', async () => {
    const sent = await sentFor({ nodes: ['a', 'b.000001'] })
    assert.deepEqual(sent && 'filterNodes' in sent && sent.filterNodes, ['a.000001', 'b.000001'])
  })

  test('that is empty anywhere is never sent', () => {
    const asking = createQueryRunner({
      self: 'a.000001',
      serf: () => assert.fail(),
      members: () => assert.fail(),
    })
    const wrong: MemberQueryFilter[] = [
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
        (one) => one as unknown as MemberQueryFilter,
      ),
    ]
    for (const filter of wrong) {
      assert.throws(
        () => asking({ name: 'load', payload: Buffer.alloc(0), filter }, AbortSignal.abort()),
        { name: 'EventError', code: 'filter' },
        JSON.stringify(filter),
      )
    }
  })

  test('of more names or tags than serf carries is refused before anybody is looked at', () => {
    const asking = createQueryRunner({
      self: 'a.000001',
      serf: () => assert.fail(),
      members: () => assert.fail(),
    })
    const tags = Object.fromEntries(Array.from({ length: 25_000 }, (_, at) => [`t${at}`, 'x']))
    for (const filter of [{ nodes: Array.from({ length: 101 }, () => 'a') }, { tags }]) {
      assert.throws(
        () => asking({ name: 'load', payload: Buffer.alloc(0), filter }, AbortSignal.abort()),
        { code: 'filter', message: /expected .*1 to (100 names|16 tags)/ },
      )
    }
  })

  test('by the name of nobody, or of somebody who is dead, says so', async () => {
    const dead = member('d', { status: 'failed' })
    await assert.rejects(runFakeQuery([a, dead], [], { filter: { nodes: ['a', 'zoo'] } }), {
      code: 'no-member',
      message: 'ask zoo: no member of that name',
    })
    await assert.rejects(runFakeQuery([a, dead], [], { filter: { nodes: ['d'] } }), {
      code: 'no-member',
      message: 'ask d: it is failed',
    })
  })
})

describe('a query', () => {
  test('of a wrong name, size or time is refused before serf, with what was found', async () => {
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
    const many = Array.from({ length: 100 }, (_, at) => member(`a-long-name-${at}`))
    await assert.rejects(runFakeQuery(many, [], { filter: { nodes: many.map(({ id }) => id) } }), {
      code: 'payload-size',
      message: /its filter is \d+ bytes too long for serf/,
    })
  })
})
