import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { importArchive } from '../../../../src/operations/volumes/archives/import-archive.ts'
import { originalLabels } from '../../../../src/runtime/volumes/copies/copy-volumes.ts'
import { currentHost } from '../../../cli/stocked-cluster.ts'
import { manifestOf, named, setOf } from './manifests.ts'
import { archiveOf, ID, openArchiveCluster, tarOf } from './stocked-archives.ts'

const IMPORT_SET = '/v1/volumes/import-set'
const MANIFEST = manifestOf(setOf(named('data')), {
  ...setOf(named('uploads', 'shop/web')),
  host: 'h2',
})

const withProjectArchive = async (t: TestContext) => {
  const cluster = await openArchiveCluster(t)
  cluster.save(await archiveOf(MANIFEST))
  const accept = cluster.routes[IMPORT_SET]!
  const refuseIf = (isRefused: (request: { self: string; dry_run?: true }) => unknown): void => {
    cluster.routes[IMPORT_SET] = (request, closed) => {
      if (isRefused(request)) throw new Error(`${request.self} is drained`)
      return accept(request, closed)
    }
  }
  return { ...cluster, refuseIf }
}

describe('the import of a project', () => {
  test('gives each host its own volumes, and does not ask if nothing is replaced', async (t) => {
    const { succeed, written, copies, submitted } = await withProjectArchive(t)
    const said = await succeed('volume import shop a.tar')
    assert.doesNotMatch(said, /warning/)
    assert.match(said, /^shop_data: .*\nshop_uploads: |^shop_uploads: .*\nshop_data: /)
    assert.deepEqual(written, [
      'shop_data shop_data /archive/volumes/shop_data',
      'shop_uploads shop_uploads /archive/volumes/shop_uploads',
    ])
    assert.deepEqual(copies(), ['h1 incoming shop_data', 'h2 incoming shop_uploads'])
    assert.deepEqual(submitted(), ['h1', 'h2'])
  })

  test('under another name writes no volume of the original', async (t) => {
    const { succeed, stock, copies } = await withProjectArchive(t)
    await stock('h1', 'shop/db', 'shop_data')
    await succeed('volume import shop/db a.tar --as trial')
    assert.deepEqual(copies(), ['h1 incoming trial_data'])
  })

  test('writes only the named service', async (t) => {
    const { succeed, written } = await withProjectArchive(t)
    await succeed('volume import web a.tar')
    assert.deepEqual(written, ['shop_uploads shop_uploads /archive/volumes/shop_uploads'])
  })

  test('asks before it replaces data, also if the cluster has no record of it', async (t) => {
    const { refuses, succeed, stock, h2, copies, records } = await withProjectArchive(t)
    await h2.docker.createVolume('shop_uploads')
    await refuses('volume import shop a.tar', /: shop_uploads on h2 will be replaced/)
    await stock('h2', 'shop/db', 'shop_data')
    await refuses('volume import db a.tar --on h1', /shop_data on h2 will be .* restarted on h1/)
    assert.deepEqual(copies(), [])
    Object.assign(records[0]!, { state: 'lost' })
    await succeed('volume import db a.tar')
  })

  test('changes nothing and leaves no copy if the archive is cut off', async (t) => {
    const { refuses, save, load, copies, submitted } = await withProjectArchive(t)
    save(load().subarray(0, -1_536))
    await refuses('volume import shop a.tar', /no complete tar archive.*nothing was changed/s)
    save('')
    await refuses('volume import shop a.tar', /it is empty/)
    assert.deepEqual([copies(), submitted()], [[], []])
  })

  test('replaces no set if another host refuses once the data has arrived', async (t) => {
    const { refuses, refuseIf, written, copies, submitted } = await withProjectArchive(t)
    refuseIf(({ self }) => self === 'h2' && written.length > 0)
    await refuses('volume import shop a.tar', /h2 is drained.*nothing was changed/s)
    assert.deepEqual([copies(), submitted()], [[], []])
  })

  test('fails if one host refuses at the last moment, and says what goes on', async (t) => {
    const { refuses, refuseIf } = await withProjectArchive(t)
    refuseIf(({ self, dry_run }) => self === 'h2' && !dry_run)
    await refuses(
      'volume import shop a.tar',
      /import shop_uploads on h2: h2 is drained.*the import of shop_data on h1 goes on/s,
    )
  })

  test('writes nothing while a container of the user has the volume', async (t) => {
    const { refuses, run, written } = await withProjectArchive(t)
    await run('mine', {}, { mounts: ['shop_data:/data'] })
    await refuses('volume import shop a.tar --yes', /the container mine on h1 uses the volume/)
    assert.deepEqual(written, [])
  })

  test('writes nothing into a copy that was deleted meanwhile', async (t) => {
    const { refuses, docker, helpers, volumes, submitted } = await withProjectArchive(t)
    const { run } = helpers
    helpers.run = async (helper, readInput) => {
      if (helper.HostConfig.Mounts?.[0]?.Type === 'bind') await docker.removeVolume(volumes()[0]!)
      return run(helper, readInput)
    }
    await refuses('volume import db a.tar', /the copy shop_data.incoming-\S+ is gone from h1/)
    assert.deepEqual(submitted(), [])
  })

  test('takes another host if the first refuses, but not for a named one', async (t) => {
    const { refuses, succeed, refuseIf, submitted } = await withProjectArchive(t)
    refuseIf(() => true)
    await refuses('volume import web a.tar', /h2 is drained.*h1 is drained.*add or label a host/s)
    refuseIf(({ self }) => self === 'h2')
    await refuses('volume import web a.tar --on h2', /h2 is drained\n$/)
    await succeed('volume import web a.tar')
    assert.deepEqual(submitted(), ['h1'])
  })

  test('warns of another processor, and of volumes that keep their newer data', async (t) => {
    const { succeed, sets, stock } = await withProjectArchive(t)
    await stock('h1', 'shop/db', 'shop_data', 'shop_logs')
    await stock('h2', 'shop/web', 'shop_uploads')
    sets.architectures = { h1: 'arm64', h2: 'amd64' }
    assert.deepEqual((await succeed('volume import shop a.tar --yes')).match(/(?<=warning: ).*/g), [
      'not replaced, though in the same set: shop_logs',
      'h1 is no amd64 machine, and may misread database files in shop_data',
    ])
    assert.doesNotMatch(await succeed('volume import db a.tar --yes --on h2'), /warning/)
  })

  test('refuses an invalid project name, and reads a file but no terminal', async (t) => {
    const { refuses, context } = await withProjectArchive(t)
    await refuses('volume import shop a.tar --as A/b', /expected lowercase letters/)
    const consent = async () => {}
    await assert.rejects(importArchive({ name: 'db' }, consent, context('')), /name a file/)
    await importArchive({ name: 'db', file: 'a.tar' }, consent, context(''))
    await refuses('volume import shop', /it is empty/)
  })
})

describe('the import of a volume', () => {
  const withVolumeArchive = async (t: TestContext, composeFile?: string) => {
    const cluster = await openArchiveCluster(t, composeFile)
    cluster.save(await tarOf('.', 'rows'))
    return cluster
  }

  test('goes to the host of the data, and keeps its labels', async (t) => {
    const { stock, succeed, h2, written, submitted } = await withVolumeArchive(t)
    await stock('h2', 'shop/db', 'shop_data')
    await succeed('volume import shop_data a.tar --yes')
    assert.deepEqual([written, submitted()], [['shop_data rows /archive'], ['h2']])
    assert.equal(originalLabels((await h2.docker.listVolumes())[1]!)['own'], 'shop_data')
  })

  test('leaves an unreachable host only on request', async (t) => {
    const { stock, succeed, refuses, view, submitted } = await withVolumeArchive(t)
    await stock('h2', 'shop/db', 'shop_data')
    view['hosts'] = [currentHost('h1'), currentHost('h2', { state: 'gone' })]
    await refuses('volume import shop_data a.tar --yes', /h2, which has shop_data, is unreachable/)
    await succeed('volume import shop_data a.tar --yes --on h1')
    assert.deepEqual(submitted(), ['h1'])
  })

  test("before the first up gets the file's labels, unless it is external", async (t) => {
    const { succeed, refuses, docker } = await withVolumeArchive(
      t,
      `name: shop
services: {db: {image: app, volumes: ['data:/data', 'ext:/ext']}}
volumes: {data: {labels: {a: b}}, ext: {external: true}}`,
    )
    await refuses('volume import shop_dat a.tar', /no volume shop_dat, .*give its full name/s)
    for (const name of ['shop_data', 'ext']) await succeed(`volume import ${name} a.tar`)
    assert.deepEqual((await docker.listVolumes()).map(originalLabels), [
      { a: 'b', ...named('data').labels },
      {},
    ])
  })

  test('refuses a name that is unknown, a service or a copy, and --as', async (t) => {
    const { stock, refuses, docker, written } = await withVolumeArchive(t)
    await stock('h1', 'shop/db', 'shop_data')
    await docker.createVolume(`shop_data.standby-${ID}`)
    await refuses('volume import typo a.tar --yes', /no volume typo.*volumes: shop_data\n/s)
    for (const name of ['shop/db', `shop_data.standby-${ID}`])
      await refuses(`volume import ${name} a.tar --yes`, /cannot be the name/)
    await refuses('volume import shop_data a.tar --yes --as trial', /--as is for/)
    assert.deepEqual(written, [])
  })

  test('says so if its services wait for another volume', async (t) => {
    const { stock, succeed, routes } = await withVolumeArchive(t)
    await stock('h1', 'shop/db', 'shop_data')
    routes[IMPORT_SET] = () => ({ missing: ['shop_logs'], earlier: [] })
    assert.match(
      await succeed('volume import shop_data a.tar --yes'),
      /is not in use yet.*next: serfnode volume import shop_logs FILE --on h1/,
    )
  })
})
