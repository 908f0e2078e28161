import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { listBackups, parseIndex } from '../../../../src/operations/backup/backup-catalog.ts'
import { ResticError } from '../../../../src/operations/backup/worker/restic.ts'
import { ELECTION_MS } from '../../../../src/operations/backup/worker/service-commands.ts'
import { storeBackup } from '../../../../src/operations/backup/worker/store-backup.ts'
import { verifyParts } from '../../../../src/operations/backup/worker/verify-parts.ts'
import type { SaveRequest } from '../../../../src/operations/backup/worker-protocol.ts'
import { toCopiedName } from '../../../../src/spec/service/copied-paths.ts'
import { currentHost } from '../../../cli/stocked-cluster.ts'
import { failEachCall } from '../../../support/failing-calls.ts'
import { tarOf } from '../../volumes/archives/stocked-archives.ts'
import { mount, service } from '../fixtures.ts'
import { createFakeRestic, losePaths, openStockedWorker, skipPauses } from './stocked-worker.ts'

const SNAPSHOT = '/v1/volumes/snapshot-set'
const NOTHING = { dumps: [], paths: [], sets: [] }

/** `db` has a dump, and `web` a volume and a folder. */
const openShop = async (t: TestContext) => {
  const [shop, clock] = [await openStockedWorker(t), skipPauses(t)]
  const db = await shop.place('shop/db/1')
  const mounts = [mount('./uploads')]
  shop.services.push(service('db'), service('web', { mounts }))
  await shop.stock('h1', 'shop/web', 'shop_cache')
  /** By the path on the host. Any other is a folder. */
  const kinds: Record<string, string> = {}
  losePaths(shop.h1, (path) => kinds[path] === 'missing')
  const { run } = shop.helpers
  shop.helpers.run = (helper, input) => {
    const { Type, Source = '' } = helper.HostConfig.Mounts![0]!
    return Type === 'bind' ? (kinds[Source] ?? 'folder') : run(helper, input)
  }
  const { '/v1/volumes/snapshot-set': copy } = shop.routes
  shop.routes['/v1/volumes/snapshot-set'] = (request, closed) =>
    copy!({ ...request, volumes: request.volumes.map(toCopiedName) }, closed)
  return {
    ...shop,
    clock,
    db,
    mounts,
    kinds,
    store: (only?: SaveRequest) =>
      storeBackup({ series: 'a', ...(only && { only }) }, shop.context),
    files: () => shop.snapshots.map(({ file }) => file),
    listed: async () => listBackups(await shop.restic.list()),
  }
}

type Shop = Awaited<ReturnType<typeof openShop>>

/** Takes a backup that is to be listed as partial. Resolves to what it lacks, as `WHAT of SERVICE`. */
const storePartial = async (shop: Shop): Promise<string[]> => {
  const { missing } = await shop.store()
  const { kind, lacks } = (await shop.listed())[0]!
  assert.equal(kind, 'partial')
  assert.deepEqual(lacks, [...new Set(missing.flatMap(({ services }) => services))])
  assert.deepEqual(shop.copies(), [])
  return missing.map(({ what, services }) => `${what} of ${services}`)
}

describe('a backup', () => {
  test('has the dumps, then the files, and last an index by which all can be read back', async (t) => {
    const shop = await openShop(t)
    await shop.stock('h1', 'shop2/web', 'shop2_cache')
    shop.services.push(service('web', { project: 'shop2', mounts: [mount('/srv/other')] }))
    const { id, ...index } = await shop.store()
    assert.deepEqual(shop.files(), ['db.dump', 'shop.tar', 'uploads@h1.tar', 'index.json'])
    assert.deepEqual(parseIndex(`${shop.snapshots[3]?.content}`), index)
    assert.deepEqual(
      index.parts.map(({ file, snapshot, bytes, ...facts }) => facts),
      [
        { type: 'dump', services: ['db'] },
        {
          type: 'volumes',
          services: ['web'],
          sets: [{ services: ['web'], volumes: ['shop_cache'] }],
        },
        { type: 'path', services: ['web'], path: './uploads', host: 'h1', is_file: false },
      ],
    )
    assert.equal(`${shop.snapshots[0]?.content}`, 'rows of shop-db-1')
    await verifyParts(index.parts, shop.context)
    assert.deepEqual(
      (await shop.listed()).map((each) => [each.id, each.series, each.kind, each.lacks]),
      [[id, 'a', 'complete', []]],
    )
    assert.ok(shop.snapshots.every(({ waitsForLock }) => waitsForLock))
    assert.deepEqual([shop.copies(), shop.clock.ms], [[], 0])
  })

  test('is listed only with all its parts, whichever call of restic fails', async (t) => {
    const shop = await openShop(t)
    await failEachCall(
      (watch) => {
        const { restic, snapshots } = createFakeRestic()
        const { store } = watch({ store: restic.store })
        const failing: typeof store = (...args) =>
          store(...args).catch((cause) => {
            throw new ResticError('failed', 'the storage is full', { cause })
          })
        const context = { ...shop.context, restic: { ...restic, store: failing } }
        return { snapshots, run: () => storeBackup({ series: 'a' }, context) }
      },
      ({ snapshots, calls, error }) => {
        const failed = calls.findIndex(({ hasFailed }) => hasFailed)
        assert.equal(error instanceof ResticError, failed >= 0)
        assert.equal(calls.length, failed >= 0 ? failed + 1 : 4)
        assert.ok([-1, 3].includes(snapshots.findIndex(({ file }) => file === 'index.json')))
        assert.deepEqual(shop.copies(), [])
      },
    )
  })

  test('has the files of each host, a single file too, and no socket', async (t) => {
    const shop = await openShop(t)
    shop.mounts.splice(0, 1, mount('./a.db', ['h1', 'h2']), mount('./app.sock'))
    Object.assign(shop.kinds, { '/srv/shop/a.db': 'file', '/srv/shop/app.sock': 'special' })
    const { parts, missing } = await shop.store()
    assert.deepEqual(
      parts.flatMap((part) => (part.type === 'path' ? [[part.path, part.host, part.is_file]] : [])),
      [
        ['./a.db', 'h1', true],
        ['./a.db', 'h2', true],
      ],
    )
    assert.deepEqual(missing, [])
  })

  test('starts restic beside the copy, and anew after one that takes long', async (t) => {
    const [shop, original] = [await openShop(t), setTimeout]
    const [store, copy] = [t.mock.method(shop.restic, 'store'), shop.routes[SNAPSHOT]!]
    t.mock.method(globalThis, 'setTimeout', (act: () => void, ms: number) =>
      original(act, ms === 10_000 && store.mock.callCount() === 0 ? 0 : ms),
    )
    shop.routes[SNAPSHOT] = async (...args) => {
      await assert.rejects(async () => store.mock.calls[0]?.result)
      return copy(...args)
    }
    const { parts } = await shop.store({ ...NOTHING, paths: ['./uploads'] })
    assert.deepEqual([shop.files(), shop.clock.ms], [['uploads@h1.tar', 'index.json'], 0])
    await verifyParts(parts, shop.context)
  })

  test('gets no id and no index if there is nothing to store', async (t) => {
    const shop = await openStockedWorker(t)
    const { id } = await storeBackup({ series: 'a' }, shop.context)
    assert.deepEqual([id, shop.snapshots], [undefined, []])
  })

  test('ends at an interrupt, without an index', async (t) => {
    const shop = await openShop(t)
    shop.programs['dump'] = () => {
      shop.stop.abort()
      return { stdout: 'half of the rows' }
    }
    await assert.rejects(shop.store())
    assert.deepEqual([shop.files(), shop.clock.ms], [[], 0])
  })
})

describe('a backup is partial', () => {
  for (const [title, outcome] of [
    ['fails after some rows', { stdout: 'rows', exitCode: 1 }],
    ['prints nothing', { stdout: ['', ''], stderr: 'a notice' }],
  ] as const)
    test(`if a dump ${title}, twice`, async (t) => {
      const shop = await openShop(t)
      const dump = t.mock.fn(() => outcome as never)
      shop.programs['dump'] = dump
      assert.deepEqual(await storePartial(shop), ['the dump of db'])
      assert.deepEqual(shop.files(), ['shop.tar', 'uploads@h1.tar', 'index.json'])
      assert.equal(dump.mock.callCount(), 2)
    })

  test('if a host is away, and has all of the other hosts', async (t) => {
    const shop = await openShop(t)
    await shop.stock('h2', 'shop/queue', 'shop_jobs')
    shop.view['hosts'] = [currentHost('h1'), currentHost('h2', { state: 'gone' })]
    assert.match(`${await storePartial(shop)}`, /^[^,]*shop_jobs of queue$/)
    assert.deepEqual(shop.files(), ['db.dump', 'shop.tar', 'uploads@h1.tar', 'index.json'])
  })

  test('if a folder is gone', async (t) => {
    const shop = await openShop(t)
    shop.kinds['/srv/shop/uploads'] = 'missing'
    assert.deepEqual(await storePartial(shop), ['./uploads of web'])
  })

  test('if a volume has a driver, whose host then copies nothing', async (t) => {
    const shop = await openShop(t)
    await shop.stock('h2', 'shop/queue', 'shop_jobs')
    shop.sets.sets.shift()
    shop.records.shift()
    Object.assign(await shop.h2.docker.inspectVolume('shop_jobs'), { Driver: 'nfs' })
    assert.match(`${await storePartial(shop)}`, /^[^,]*shop_jobs of queue$/)
    assert.deepEqual(shop.files(), ['db.dump', 'uploads@h1.tar', 'index.json'])
    assert.ok(!shop.posts.includes('h2 /v1/volumes/snapshot-set'))
  })

  test('if the archive of a folder is cut short, and then names all files', async (t) => {
    const shop = await openShop(t)
    const { run } = shop.helpers
    shop.helpers.run = async (helper, input) =>
      helper.Config.Entrypoint?.at(-1) === '.'
        ? (await tarOf('.', 'a')).subarray(0, 1_024)
        : run(helper, input)
    assert.match(`${await storePartial(shop)}`, /shop_cache of web,\.\/uploads of web$/)
  })
})

describe('a backup tries again', () => {
  test('if an engine fails once', async (t) => {
    const shop = await openShop(t)
    t.mock
      .method(shop.h1.docker, 'inspectVolume')
      .mock.mockImplementationOnce(() => Promise.reject(new Error('the engine restarts')))
    assert.deepEqual((await shop.store()).missing, [])
  })

  test('and fails if it cannot even tell what is missing', async (t) => {
    const shop = await openShop(t)
    shop.programs['dump'] = () => {
      shop.routes['/v1/volumes/sets'] = () => Promise.reject(new Error('the node is busy'))
      return { stdout: 'rows' }
    }
    await assert.rejects(shop.store(), /the node is busy/)
    assert.deepEqual(shop.files(), ['db.dump'])
  })

  const toFile = (keys: string) =>
    `services: { db: { image: db, volumes: ['data:/data'], ${keys} } }\nvolumes: { data: {} }`
  const REPLICATED = {
    members: 'x-serfnode: { members: true }',
    'a primary': 'x-serfnode: { primary: { http: ":8008/primary" } }',
  }
  for (const [title, keys] of Object.entries(REPLICATED))
    test(`throughout the election of a database with ${title}`, async (t) => {
      const shop = await openShop(t)
      await shop.define(toFile(keys))
      shop.db['primary'] = false
      const next = await shop.place('shop/db/2', { primary: false })
      shop.clock.onPause = () => Object.assign(next, { primary: shop.clock.ms >= ELECTION_MS })
      assert.deepEqual((await shop.store()).missing, [])
      assert.equal(`${shop.snapshots[0]?.content}`, 'rows of shop-db-2')
    })

  test('but not for ever, if no member becomes the primary', async (t) => {
    const shop = await openShop(t)
    await shop.define(toFile(REPLICATED.members))
    shop.db['primary'] = false
    assert.deepEqual(await storePartial(shop), ['the dump of db'])
    assert.ok(shop.clock.ms < 2 * ELECTION_MS)
  })
})

describe('what a restore saves', () => {
  test('goes into one backup, also in two steps, with what it has stopped', async (t) => {
    const shop = await openShop(t)
    const stopped = ['shop/web.1']
    const into = await shop.store({ ...NOTHING, paths: ['./uploads'], stopped })
    const { id, ...index } = await shop.store({ ...NOTHING, dumps: ['db'], into, stopped })
    const [backup, ...others] = await shop.listed()
    assert.deepEqual([id, backup?.id, backup?.kind, others], [into.id, into.id, 'undo', []])
    assert.deepEqual(
      [index.parts.map(({ file }) => file), index.stopped],
      [['uploads@h1.tar', 'db.dump'], stopped],
    )
    assert.deepEqual(
      parseIndex(await shop.restic.run(['dump', backup!.snapshot, '/index.json'])),
      index,
    )
  })

  test('as a trial is never listed, and waits for no lock', async (t) => {
    const shop = await openShop(t)
    const { id, parts } = await shop.store({ ...NOTHING, dumps: ['db'], isTrial: true })
    assert.deepEqual([id, parts.length, shop.files()], [undefined, 1, ['db.dump']])
    assert.equal(shop.snapshots[0]?.waitsForLock, false)
  })

  test('lacks nothing if a folder does not exist yet', async (t) => {
    const shop = await openShop(t)
    shop.kinds['/srv/shop/uploads'] = 'missing'
    const { parts, missing } = await shop.store({ ...NOTHING, paths: ['./uploads'] })
    assert.deepEqual([parts, missing], [[], []])
  })
})
