import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import {
  listLacking,
  readContents,
} from '../../../../src/operations/backup/worker/database-contents.ts'
import { openStockedWorker } from './stocked-worker.ts'

describe('the contents of a database', () => {
  const open = async (t: TestContext, ...mounts: string[]) => {
    const shop = await openStockedWorker(t)
    const { db } = await shop.define('services: { db: { image: db } }')
    await shop.place('shop/db/1', {}, { mounts })
    shop.programs['sh'] = () => ({ exitCode: 3 })
    return { ...shop, read: () => readContents('db', db, shop.context) }
  }

  test('are the databases with rows, each of which a copy must have', async (t) => {
    const { programs, read } = await open(t, 'data:/var/lib/mysql')
    programs['sh'] = () => ({ stdout: 'shop\nblog\n' })
    const both = await read()
    programs['sh'] = () => ({ stdout: 'shop\n' })
    assert.deepEqual(Object.keys(both), ['shop', 'blog'])
    assert.deepEqual(listLacking({ before: both, after: both, copy: await read() }), ['blog'])
  })

  test('are for another program the sizes of the folders that its dump replaces', async (t) => {
    const { programs, read } = await open(t, 'data:/data/db', 'uploads:/uploads')
    programs['du'] = (_, { cmd }) => ({
      stdout: cmd
        .slice(2)
        .map((folder) => `20480\t${folder}\n`)
        .join(''),
    })
    assert.deepEqual(await read(), { '/data/db': 20 })
  })

  test('are unknown, and not empty, if its server fails to list them', async (t) => {
    const { programs, read } = await open(t)
    programs['sh'] = () => ({ stderr: 'too many connections', exitCode: 1 })
    await assert.rejects(read(), /too many connections/)
  })

  test('are empty if its dump replaces no folder', async (t) => {
    const { read } = await open(t, 'uploads:/uploads')
    assert.deepEqual(await read(), {})
  })
})

describe('a copy lacks', () => {
  const lacking = (before: number, after: number, copy: number) =>
    listLacking({ before: { a: before }, after: { a: after }, copy: { a: copy } }).length > 0

  test('what has shrunk to less than a tenth', () => {
    assert.deepEqual([lacking(100, 100, 9), lacking(100, 100, 10)], [true, false])
  })

  test('nothing that is small, or was so before or after the dump', () => {
    assert.deepEqual(
      [lacking(9, 9, 0), lacking(0, 100, 0), lacking(100, 0, 0)],
      [false, false, false],
    )
    assert.deepEqual(listLacking({ before: {}, after: { a: 100 }, copy: {} }), [])
  })

  test('nothing that omits names, by itself or by its database', () => {
    const all = { log: 10, 'log.a': 10, logins: 10, 'shop.a': 10, 'shop.b': 10 }
    assert.deepEqual(listLacking({ before: all, after: all, copy: {} }, ['log', 'shop.a']), [
      'logins',
      'shop.b',
    ])
  })
})
