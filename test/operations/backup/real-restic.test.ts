// @test tier=slow needs=docker
// The restic of the backup image, on a storage that refuses chosen requests.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, describe, type TestContext, test } from 'node:test'
import { describeError } from '../../../src/lib/errors.ts'
import { INDEX_FILE, listBackups, toTags } from '../../../src/operations/backup/backup-catalog.ts'
import {
  applyRetention,
  prepareRepository,
} from '../../../src/operations/backup/worker/repository.ts'
import { openRestic } from '../../../src/operations/backup/worker/restic.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { buildBackupImage } from '../../support/lab/s3-server.ts'
import { SETTINGS } from './fixtures.ts'
import { startRestStorage } from './rest-storage.ts'

describe("Debian's restic", { concurrency: 3 }, () => {
  let folder: string
  /** A repository with the backup `monday`. Each test gets a copy. */
  const template = new Map<string, Buffer>()
  let monday: { part: { snapshot: string; file: string }; index: string }

  type Setup = { files?: Map<string, Buffer>; patienceMs?: number; options?: string[] }
  const open = async (
    t: Pick<TestContext, 'after'>,
    { files = new Map(template), patienceMs, options = [] }: Setup = {},
  ) => {
    const storage = await startRestStorage(files)
    const stop = new AbortController()
    t.after(() => {
      stop.abort()
      storage.close()
    })
    const log: string[] = []
    const err = { line: (line: string) => log.push(line) } as never
    const settings = {
      ...SETTINGS,
      repository: storage.repository,
      options: ['--no-cache', ...options],
      keep: { last: 1 },
    }
    const env = { PATH: `${folder}:${process.env['PATH']}` }
    const restic = openRestic(settings, stop.signal, { env, err }, patienceMs)
    const context = { restic, settings, err }
    const backUp = async (id: string) => {
      await prepareRepository(context)
      const tags = toTags({ project: 'shop', series: 'a', id })
      const { snapshot } = await restic.store('db.dump', tags, [Buffer.from('rows')])
      const index = await restic.store(INDEX_FILE, [...tags, 'kind=complete'], [Buffer.from(id)])
      return { part: { snapshot, file: 'db.dump' }, index: index.snapshot }
    }
    const list = async (skipsUnreadable = false) =>
      listBackups(await restic.list({ skipsUnreadable })).map(({ id }) => id)
    return { storage, restic, context, log, backUp, list }
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'real-restic-'))
    const image = await buildBackupImage()
    const id = await docker('create', '--label', `${TEST_LABEL}=real-restic`, image)
    await docker('cp', `${id}:/usr/bin/restic`, folder).finally(() => docker('rm', '-v', id))
    let close = (): void => {}
    const first = await open({ after: (end: () => void) => (close = end) } as never, {
      files: template,
    })
    monday = await first.backUp('monday').finally(close)
  })
  after(() => rm(folder, { recursive: true, force: true }))

  for (const [title, fault, patienceMs, cause] of [
    ['refuses an upload', 403, undefined, /Save\(<data.*403 Forbidden/],
    ['is full', 507, undefined, /507 Insufficient Storage/],
    ['keeps failing', 500, 3_000, /500 Internal Server Error|stopped taking data/],
    ['stalls', 'stall', 3_000, /stopped taking data/],
  ] as const)
    test(`ends the dump, and stores nothing, if the storage ${title}`, async (t) => {
      const { storage, restic } = await open(t, { ...(patienceMs && { patienceMs }) })
      storage.fail(/^POST \/data/, fault)
      let hasEnded = false
      function* dump() {
        try {
          for (;;) yield randomBytes(1 << 20)
        } finally {
          hasEnded = true
        }
      }
      await assert.rejects(restic.store('db.dump', [], dump()), cause)
      assert.equal(hasEnded, true)
      assert.deepEqual([...storage.files.keys()], [...template.keys()])
    })

  test('takes no slow link for a stall', async (t) => {
    const { restic } = await open(t, { patienceMs: 4_000, options: ['--limit-upload=100'] })
    assert.equal((await restic.store('db.dump', [], [randomBytes(900_000)])).bytes, 900_000)
  })

  test('takes no refused listing for an empty repository', async (t) => {
    const { storage, list } = await open(t)
    storage.fail(/^GET \/snapshots\/$/)
    await assert.rejects(list(true), /could not load snapshots.*403/)
  })

  test('names a damaged snapshot, and still stores and reads other backups', async (t) => {
    const { storage, restic, backUp, list, log } = await open(t)
    storage.files.set(`/snapshots/${monday.index}`, randomBytes(300))
    await assert.rejects(list(), new RegExp(`cannot be read.*${monday.index}`))
    const { part } = await backUp('tuesday')
    assert.match(log.join(), new RegExp(monday.index))
    assert.deepEqual(await list(true), ['tuesday'])
    assert.equal(await text(restic.read(part)), 'rows')
  })

  for (const [title, refused] of [
    ['nothing', /^DELETE/],
    ['only locks', /^DELETE \/(?!locks)/],
  ] as const)
    test(`keeps all backups whole, without a failure, if the key may delete ${title}`, async (t) => {
      const { storage, restic, context, backUp, list, log } = await open(t)
      storage.fail(refused)
      await backUp('tuesday')
      await applyRetention('tuesday', 'a', context)
      assert.deepEqual(log, ['old backups stay, because the key may not delete them'])
      await backUp('wednesday')
      assert.deepEqual(await list(), ['monday', 'tuesday', 'wednesday'])
      assert.equal(await text(restic.read(monday.part)), 'rows')
    })

  test('removes an old backup, and fails if its data stays', async (t) => {
    const { storage, restic, context, backUp, list } = await open(t)
    const { part } = await backUp('tuesday')
    storage.fail(/^DELETE \/data/)
    await assert.rejects(applyRetention('tuesday', 'a', context), (error) =>
      /cannot be removed: restic prune has failed.*403/.test(describeError(error)),
    )
    assert.deepEqual(await list(), ['tuesday'])
    assert.equal(await text(restic.read(part)), 'rows')
  })

  test('changes nothing in a repository that has lost its config, or its key too', async (t) => {
    const { storage, backUp } = await open(t)
    for (const lost of ['/config', '/keys/']) {
      for (const path of storage.files.keys()) if (path.startsWith(lost)) storage.files.delete(path)
      const before = new Map(storage.files)
      await assert.rejects(backUp('tuesday'), /lacks its file config/)
      assert.deepEqual(storage.files, before)
    }
  })
})
