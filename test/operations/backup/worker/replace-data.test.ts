import assert from 'node:assert/strict'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import { replaceData } from '../../../../src/operations/backup/worker/replace-data.ts'
import { tarOf } from '../../volumes/archives/stocked-archives.ts'
import { openStockedWorker } from './stocked-worker.ts'

const open = async (t: TestContext) => {
  const shop = await openStockedWorker(t)
  await shop.place('shop/db/1')
  /** Each as `BIND TARGET [FILE]`, or as the dump. */
  const replaced: string[] = []
  const faults = { unpack: false, replace: false }
  shop.helpers.run = async ({ Config, HostConfig: { Binds, Mounts } }, readInput) => {
    assert.equal(Mounts?.length, 1)
    if (Binds) assert.equal(Mounts[0]?.ReadOnly, true)
    else await readInput()
    if (faults[Binds ? 'replace' : 'unpack']) throw new Error('no space left')
    if (Binds) replaced.push([...Binds, ...Config.Entrypoint!.slice(5)].join(' '))
    return ''
  }
  shop.programs['restore'] = async (_, { stdin }) => {
    replaced.push(await text(stdin as Readable))
    return {}
  }
  const replace = async (entry: string, changes = {}, host = 'h1') => {
    const part = await shop.part(await tarOf('.', 'a'), { type: 'path', ...changes })
    const request = { paths: [{ part, host, entry }], dumps: [await shop.part('rows')] }
    await replaceData(request, shop.context).finally(() => assert.deepEqual(shop.copies(), []))
  }
  return { ...shop, replaced, faults, replace }
}

describe('replacing data', () => {
  test('overwrites a folder on its host, and then loads the dumps', async (t) => {
    const { replace, replaced, h2 } = await open(t)
    const created = t.mock.method(h2.docker, 'createContainer')
    await replace('/srv/uploads/', {}, 'h2')
    assert.deepEqual(replaced, ['/srv/uploads/:/folder /folder', 'rows'])
    assert.equal(created.mock.callCount(), 2)
  })

  test('overwrites a single file, and not the folder around it', async (t) => {
    const { replace, replaced } = await open(t)
    await replace('/srv/a.db')
    assert.deepEqual(replaced, ['/srv:/folder /folder/a.db file', 'rows'])
  })

  test('touches nothing if the part is short', async (t) => {
    const { replace, replaced } = await open(t)
    await assert.rejects(replace('/srv/uploads/', { bytes: 1e6 }), /\/srv\/uploads/)
    assert.deepEqual(replaced, [])
  })

  for (const step of ['unpack', 'replace'] as const)
    test(`fails, and goes no further, if it cannot ${step} a folder`, async (t) => {
      const { replace, replaced, faults, log } = await open(t)
      faults[step] = true
      await assert.rejects(replace('/srv/uploads/'), /\/srv\/uploads/)
      assert.deepEqual([replaced, log], [[], []])
    })

  test('fails if a dump does not load', async (t) => {
    const { replace, programs } = await open(t)
    programs['restore'] = () => ({ exitCode: 1 })
    await assert.rejects(replace('/srv/uploads/'), /dump of db/)
  })
})
