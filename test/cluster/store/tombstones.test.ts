import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, describe, test } from 'node:test'
import type { TableEntry } from '../../../src/cluster/store/entry.ts'
import { createKv } from '../../../src/cluster/store/kv.ts'
import { createTable } from '../../../src/cluster/store/table.ts'
import { openTable, readTableFile } from '../../../src/cluster/store/table-file.ts'

const DAY_MS = 24 * 3_600_000
const START = 1_800_000_000_000

const root = await mkdtemp(join(tmpdir(), 'tombstones-'))
after(() => rm(root, { recursive: true }))

const tombstones = (count: number, epoch = START): TableEntry[] =>
  Array.from({ length: count }, (_, index) => ({ key: `gone/${index}`, epoch, by: 'b' }))

/** A table's file with a clock that the test sets. */
const createDisk = async () => {
  const path = join(await mkdtemp(join(root, 'node-')), 'kv.json')
  const clock = { now: START }
  const readAll = async (): Promise<string> => {
    const names = await readdir(dirname(path))
    const texts = names.map((name) => readFile(join(dirname(path), name), 'utf8'))
    return (await Promise.all(texts)).join('')
  }
  const open = async () => openTable(await readTableFile(path), 'a', { now: () => clock.now })
  return { path, clock, open, readAll }
}

describe('a tombstone', () => {
  test('keeps a removed key away for 90 days, also across a restart', async () => {
    const { clock, open } = await createDisk()
    const before = await open()
    before.merge(tombstones(2_000))
    await before.save()
    clock.now += 90 * DAY_MS - 1
    const table = await open()
    table.merge([{ key: 'gone/7', epoch: START - 1, by: 'c', value: 'stale' }])
    assert.deepEqual([table.records(), table.tombstones().length], [[], 2_000])
  })

  test('is then dropped from memory and disk without a restart, and is not taken back', async () => {
    const { clock, open, readAll } = await createDisk()
    const table = await open()
    table.merge(tombstones(2_000))
    await table.save()
    table.put('gone/recently', undefined)
    table.put('kept', 'value')
    await table.save()
    clock.now += 90 * DAY_MS
    await table.purge()
    const index = table.index()
    table.merge(tombstones(2_000))
    await table.save()
    assert.deepEqual([table.index(), table.all().map(({ key }) => key)], [index, ['kept']])
    assert.doesNotMatch(await readAll(), /gone/)
  })

  test('that arrives after its time still removes an older value, and is passed on', () => {
    const table = createTable({ by: 'a', incarnation: '1', now: () => START + 91 * DAY_MS })
    table.merge([{ key: 'gone/0', epoch: START - 1, by: 'b', value: 'old' }])
    const index = table.index()
    table.merge(tombstones(1))
    assert.deepEqual([table.records(), table.since(index).records], [[], tombstones(1)])
  })
})

describe('a table with many tombstones', () => {
  test('does not look at them for a write, a save, a list or a long poll', async () => {
    const { path, open } = await createDisk()
    let reads = 0
    const counted = tombstones(5_000).map(
      (entry) =>
        new Proxy(entry, {
          get: (...args) => {
            reads++
            return Reflect.get(...args)
          },
        }),
    )
    const table = await open()
    table.merge(counted)
    await table.save()
    const [kv, index] = [createKv(table), table.index()]
    reads = 0
    await kv.put('a', '1')
    await kv.put('b', '2')
    await kv.put('a', null)
    assert.deepEqual([kv.list().length, table.since(index).records.length, reads], [1, 2, 0])
    assert.ok((await stat(path)).size < 1_000)
  })

  test('has every record in the file that older releases read', async () => {
    const { path, open } = await createDisk()
    const kept = { key: 'kept', epoch: 1, by: 'b', value: 'value' }
    await writeFile(path, JSON.stringify({ format: 1, records: [kept, ...tombstones(2_000)] }))
    await open()
    const { format, records } = JSON.parse(await readFile(path, 'utf8'))
    assert.deepEqual([format, records], [1, [kept]])

    // What such a release writes after a rollback is newer than the tombstone that it cannot see.
    const revived = { key: 'gone/0', epoch: START + 1, by: 'a', value: 'again' }
    await writeFile(path, JSON.stringify({ format: 1, records: [kept, revived] }))
    const table = await open()
    assert.deepEqual([table.records(), table.tombstones().length], [[kept, revived], 1_999])
  })

  test('loses nothing if a save ends between its two files', async () => {
    const { path, open } = await createDisk()
    const table = await open()
    table.put('gone/0', 'old')
    table.put('kept', 'value')
    await table.save()
    const saved = await readFile(path)
    table.merge(tombstones(2_000, START + 1))
    await rm(path)
    await mkdir(path)
    await assert.rejects(table.save())
    await rm(path, { recursive: true })
    await writeFile(path, saved)
    const keys = (await open()).records().map(({ key }) => key)
    assert.deepEqual(keys, ['kept'])
  })

  test('forgets them with its records, without which they would mislead', async () => {
    const { path, open } = await createDisk()
    const table = await open()
    table.merge(tombstones(2_000))
    await table.save()
    await writeFile(path, '')
    assert.ok((await open()).isEmpty())
    assert.doesNotMatch(String(await readdir(dirname(path))), /tombstones/)
  })
})
