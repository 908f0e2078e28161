import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { createKv } from '../../../src/cluster/store/kv.ts'
import { createTable } from '../../../src/cluster/store/table.ts'
import { openTable, readTableFile } from '../../../src/cluster/store/table-file.ts'

const directory = mkdtempSync(join(tmpdir(), 'records-'))
after(() => rmSync(directory, { recursive: true }))

const open = async (path: string) => openTable(await readTableFile(path), 'a')
const tableAt = (by: string, ms: number) => createTable({ by, incarnation: by, now: () => ms })

describe('a table', () => {
  test('keeps a write that followed an earlier one, even if its clock is behind', () => {
    const [ahead, behind] = [tableAt('a', 9_000), tableAt('b', 1)]
    ahead.put('key', 'first')
    behind.merge(ahead.all())
    behind.put('key', 'second')
    ahead.amend('key', 'amended', 2)
    ahead.merge(behind.all())
    assert.equal(ahead.get('key')?.value, 'second')
  })

  test('agrees with a peer on two simultaneous writes', () => {
    const [a, b] = [tableAt('a', 100), tableAt('b', 100)]
    a.put('key', 'a')
    b.put('key', 'b')
    const [entriesA, entriesB] = [a.all(), b.all()]
    a.merge(entriesB)
    b.merge(entriesA)
    assert.deepEqual(a.all(), b.all())
  })

  test('returns the changes after an index, and everything for an index of another incarnation', () => {
    const table = tableAt('a', 100)
    table.put('old', 1)
    const index = table.index()
    table.put('new', 2)
    assert.deepEqual([table.since(index).records.length, table.since('z.1').records.length], [1, 2])
  })

  test('reopens with what was saved, including tombstones and unknown fields', async () => {
    const path = join(directory, 'saved.json')
    const table = await open(path)
    const later = { key: 'later', epoch: 1, by: 'b', value: 1, unknown: true }
    table.merge([later])
    table.put('gone', undefined)
    await table.save()
    assert.deepEqual((await open(path)).all(), [later, table.get('gone')])
    writeFileSync(path, '{"format":2}')
    await assert.rejects(open(path), /newer version/)
  })
})

describe('the key-value store', () => {
  test('accepts strings of up to 64 KB under valid keys', async () => {
    const kv = createKv(await open(join(directory, 'kv.json')))
    await kv.put('a/b', 'x'.repeat(65_536))
    await assert.rejects(kv.put('a/b', 'é'.repeat(32_769)), /65536 bytes, not 65538/)
    await assert.rejects(kv.put('a b', ''), /a key has/)
    await assert.rejects(kv.put('a', 3), /expected a string/)
    assert.equal(kv.list('a/')[0]?.value.length, 65_536)
    await kv.put('a/b', null)
    assert.deepEqual(kv.list(), [])
  })
})
