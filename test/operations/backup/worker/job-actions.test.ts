import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createJobActions } from '../../../../src/operations/backup/worker/job-actions.ts'
import { ResticError } from '../../../../src/operations/backup/worker/restic.ts'
import { service } from '../fixtures.ts'
import { openStockedWorker } from './stocked-worker.ts'

describe('the job of a backup', () => {
  test("sees its own series, and the specs of its project's services", async (t) => {
    const { view, define, specRecords, context } = await openStockedWorker(t)
    view['jobs'] = ['shop2/serfnode-backup', 'shop/report', 'shop/serfnode-backup'].map((key) => {
      const [project, service] = key.split('/')
      return { project, service, backup: { series: key } }
    })
    const { db } = await define(
      'services: { db: {image: a}, run: {image: a}, proxy: {image: a} }',
      {
        run: { one_off_of: 'db' },
        proxy: { system: { inputs: 'a', revision: 1 } },
      },
    )
    await define('services: { cache: { image: a } }', {}, 'shop2')
    specRecords.push(
      { key: 'service/shop/removed', value: null },
      { key: 'release/shop/old', value: { spec: db } },
    )
    const { job, specs } = await createJobActions(context).observe()
    assert.deepEqual([job?.series, Object.keys(specs)], ['shop/serfnode-backup', ['db']])
  })

  test('creates a repository that is missing', async (t) => {
    const { restic, context } = await openStockedWorker(t)
    restic.list = () => Promise.reject(new ResticError('no-repository', 'there is none'))
    const run = t.mock.method(restic, 'run')
    assert.deepEqual(await createJobActions(context).prepare(), [])
    assert.deepEqual(run.mock.calls[0]?.arguments[0], ['init'])
  })

  test('reads back the backup that it names, and notices its loss or damage', async (t) => {
    const { place, services, context, snapshots } = await openStockedWorker(t)
    await place('shop/db/1')
    services.push(service('db'))
    const { store, readParts, verify } = createJobActions(context)
    const backups = [await store('a'), await store('a')]
    for (const { id = '', parts } of backups) assert.deepEqual(await readParts(id), parts)
    await assert.rejects(readParts('0a1b'), /lost/)
    snapshots[0]!.content = Buffer.from('rows')
    await assert.rejects(verify(backups[0]!.parts), /damaged/)
  })

  test('reads its backup back although an old snapshot is damaged', async (t) => {
    const { place, services, context, restic } = await openStockedWorker(t)
    await place('shop/db/1')
    services.push(service('db'))
    const { list } = restic
    restic.list = async ({ skipsUnreadable = false } = {}) =>
      skipsUnreadable ? list() : Promise.reject(new ResticError('unreadable', 'one is damaged'))
    const { store, readParts } = createJobActions(context)
    const { id = '', parts } = await store('a')
    assert.deepEqual(await readParts(id), parts)
  })

  test('looks into the database of the project that it names', async (t) => {
    const { place, programs, context } = await openStockedWorker(t)
    for (const project of ['shop', 'copy']) await place(`${project}/db/1`)
    programs['sh'] = (container) => ({ stdout: container })
    const contents = await createJobActions(context).readContents('copy', 'db', undefined)
    assert.deepEqual(Object.keys(contents), ['copy-db-1'])
  })
})
