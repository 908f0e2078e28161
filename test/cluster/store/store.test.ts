import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { createKv } from '../../../src/cluster/store/kv.ts'
import { createTable } from '../../../src/cluster/store/table.ts'
import { openTable } from '../../../src/cluster/store/table-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'records-'))
after(() => rmSync(folder, { recursive: true }))

const tableAt = (by: string, ms: number) => createTable({ by, incarnation: by, now: () => ms })

describe('a table', () => {
  test('takes a write that knew the one before it, though its clock is behind', () => {
    const [ahead, behind] = [tableAt('a', 9_000), tableAt('b', 1)]
    ahead.put('key', 'first')
    behind.merge(ahead.all())
    behind.put('key', 'second')
    ahead.amend('key', 'amended', 2)
    ahead.merge(behind.all())
    assert.equal(ahead.get('key')?.value, 'second')
  })

  test('agrees with another one on two writes of the same moment', () => {
    const [a, b] = [tableAt('a', 100), tableAt('b', 100)]
    a.put('key', 'a')
    b.put('key', 'b')
    const [ofA, ofB] = [a.all(), b.all()]
    a.merge(ofB)
    b.merge(ofA)
    assert.deepEqual(a.all(), b.all())
  })

  test('gives what is new after an index, and all for an index of another life', () => {
    const table = tableAt('a', 100)
    table.put('old', 1)
    const index = table.index()
    table.put('new', 2)
    assert.deepEqual([table.since(index).records.length, table.since('z.1').records.length], [1, 2])
  })

  test('opens with what was saved: removals and unknown fields too', async () => {
    const path = join(folder, 'saved.json')
    const table = await openTable(path, 'a')
    const later = { key: 'later', epoch: 1, by: 'b', value: 1, unknown: true }
    table.merge([later])
    table.put('gone', undefined)
    await table.save()
    assert.deepEqual((await openTable(path, 'a')).all(), [later, table.get('gone')])
    writeFileSync(path, '{"format":2}')
    await assert.rejects(openTable(path, 'a'), /newer version/)
  })
})

describe('the store for users', () => {
  test('takes 64 KB and no more, under a plain key', async () => {
    const kv = createKv(await openTable(join(folder, 'kv.json'), 'a'))
    await kv.put('a/b', 'x'.repeat(65_536))
    await assert.rejects(kv.put('a/b', 'é'.repeat(32_769)), /65536 bytes, not 65538/)
    await assert.rejects(kv.put('a b', ''), /a key has/)
    await assert.rejects(kv.put('a', 3), /expected a string/)
    assert.equal(kv.list('a/')[0]?.value.length, 65_536)
    await kv.put('a/b', null)
    assert.deepEqual(kv.list(), [])
  })
})
