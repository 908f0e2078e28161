import assert from 'node:assert/strict'
import { existsSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { exportArchive } from '../../../../src/operations/volumes/archives/export-archive.ts'
import { readManifest } from '../../../../src/operations/volumes/archives/set-archive.ts'
import { createTarReader } from '../../../../src/operations/volumes/archives/tar-reader.ts'
import { createCopyVolume } from '../../../../src/runtime/volumes/copies/copy-volumes.ts'
import type { Omission } from '../../../../src/spec/service/volume-sets.ts'
import { printing } from '../../../runtime/stocked-engine.ts'
import { ID, openArchiveCluster } from './stocked-archives.ts'

const manifestIn = async (archive: Buffer) =>
  (await readManifest(createTarReader(Readable.from([archive]))))!

describe('the export of a project or service', () => {
  test('has its volumes of all hosts, no others, and leaves no copy', async (t) => {
    const { stock, succeed, exported, copies, routes, load } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data', 'shop_logs')
    await stock('h2', 'shop/web', 'shop_uploads')
    await stock('h1', 'shop2/db', 'shop2_data')
    const [snapshot, asked] = [routes['/v1/volumes/snapshot-set']!, [] as string[]]
    routes['/v1/volumes/snapshot-set'] = (request, closed) => {
      asked.push(`${request.self} waits for ${request.peers}`)
      return snapshot(request, closed)
    }
    await succeed('volume export shop -o a.tar')
    assert.equal(`${exported()}`, 'export of shop_data,export of shop_logs,export of shop_uploads')
    assert.deepEqual(asked.sort(), ['h1 waits for h2', 'h2 waits for h1'])
    assert.deepEqual((await manifestIn(load())).sets[0]?.volumes[0]?.labels, { own: 'shop_data' })
    await succeed('volume export shop/web -o a.tar')
    assert.deepEqual([exported(), copies()], [['export of shop_uploads'], []])
  })

  test('warns of what it lacks of these services only', async (t) => {
    const { stock, succeed, sets, docker, exported } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data')
    await stock('h1', 'shop/web', 'shop_nfs')
    Object.assign(await docker.inspectVolume('shop_nfs'), { Driver: 'nfs' })
    sets.omitted = ['shop/db', 'blog/db'].map((service) => ({ service, what: 'a path' }))
    const said = await succeed('volume export shop -o a.tar --without shop_nfs')
    assert.deepEqual(said.match(/\S+: the archive lacks [\w ]+/g), [
      'shop/db: the archive lacks a path',
      'shop/web: the archive lacks the volume shop_nfs',
    ])
    assert.deepEqual(exported(), ['export of shop_data'])
  })

  test('fails for a volume that is gone, but not for that of another service', async (t) => {
    const { stock, succeed, refuses, records, docker } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data')
    const lost = { name: 'old', host: 'removed', project: 'shop', service: 'db', state: 'lost' }
    records.push({ ...lost, project: 'blog' }, { ...lost, state: 'used' }, { ...lost, host: 'h2' })
    await succeed('volume export shop -o a.tar')
    await docker.removeVolume('shop_data')
    await refuses('volume export shop -o a.tar', /shop_data is gone from h1/)
  })

  test('keeps the earlier archive if a host fails, or has lost its copy', async (t) => {
    const { stock, refuses, routes, save, load, copies } = await openArchiveCluster(t)
    await stock('h2', 'shop/db', 'shop_data')
    save('earlier')
    routes['/v1/volumes/snapshot-set'] = () => ({})
    await refuses('volume export shop -o a.tar', /the copy shop_data.export-\S+ is gone from h2/)
    routes['/v1/volumes/snapshot-set'] = () => Promise.reject(new Error('no space'))
    await refuses('volume export shop -o a.tar', /no space/)
    assert.deepEqual([`${load()}`, copies()], ['earlier', []])
  })

  test('goes to a pipe or a file, and not to a terminal', async (t) => {
    const { stock, context, refuses } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data')
    await assert.rejects(exportArchive({ name: 'shop' }, context('')), /not for a terminal/)
    await exportArchive({ name: 'shop', output: 'a.tar' }, context(''))
    const [piped, chunks] = [context(), [] as unknown[]]
    const out = { ...piped.out, pass: async (chunk: unknown) => void chunks.push(chunk) }
    await exportArchive({ name: 'shop' }, { ...piped, out })
    assert.match(chunks.join(''), /<export of shop_data>/)
    await refuses('volume export blog', /no volume blog, and no such project or service/)
    await refuses('volume export shop --on h1', /there is no volume shop on h1/)
  })
})

describe('an export that would lack data', () => {
  const lacking = async (t: TestContext, ...unsaved: object[]) => {
    const cluster = await openArchiveCluster(t)
    await cluster.stock('h1', 'shop/db', 'shop_data')
    await cluster.stock('h1', 'shop/web', 'shop_cache')
    cluster.sets.unsaved = unsaved.map((each) => ({
      service: 'shop/web',
      what: 'something',
      ...each,
    }))
    cluster.sets.omitted = cluster.sets.unsaved.map(({ service, what }: Partial<Omission>) => ({
      service,
      what,
    }))
    return cluster
  }

  test('fails before it copies or writes, and prints the command that names each omission', async (t) => {
    const { command, succeed, save, load, posts, context } = await lacking(
      t,
      { name: './uploads', what: 'a folder' },
      { name: 'shop/db', service: 'shop/db', what: 'its members' },
      { name: './uploads', service: 'shop/db', what: 'a folder' },
      { name: '/other', service: 'shop2/web' },
    )
    save('earlier')
    const { code, stdout, stderr } = await command(
      'volume export shop -o a.tar --without shop/db --without typo',
    )
    assert.deepEqual([code, stdout, `${load()}`, posts], [1, '', 'earlier', []])
    assert.match(stderr, /--without typo names nothing that the archive lacks/)
    assert.match(stderr, /would lack data:\n +shop\/web: a folder\n +shop\/db: a folder\n/)
    const advised = /: serfnode (.*)\n$/.exec(stderr)![1]!
    assert.equal(advised, 'volume export shop -o a.tar --without ./uploads --without shop/db')
    assert.doesNotMatch(await succeed(advised), /names nothing/)
    assert.deepEqual((await manifestIn(load())).omitted[1], {
      service: 'shop/db',
      what: 'its members',
    })
    const { cwd } = context()
    symlinkSync('new.tar', join(cwd, 'link'))
    await command('volume export shop -o link')
    assert.equal(existsSync(join(cwd, 'new.tar')), false)
  })

  test('quotes a name for the shell, and keeps standard output as the destination', async (t) => {
    const { refuses } = await lacking(t, { name: './my files' })
    await refuses(
      'volume export shop/web',
      /: serfnode volume export shop\/web --without '.\/my files'\n/,
    )
  })

  test('counts a service that is down and has no volume for its project, and not for others', async (t) => {
    const { refuses, succeed } = await lacking(t, { name: 'shop/cms', service: 'shop/cms' })
    for (const name of ['shop', 'shop/'])
      await refuses(`volume export ${name} -o a.tar`, /--without shop\/cms\n/)
    await succeed('volume export shop/db -o a.tar')
  })

  test('needs no name for volumes_from whose own service is in the archive', async (t) => {
    const { refuses, succeed } = await lacking(t, { name: 'shop/db', owner: 'shop/db' })
    await succeed('volume export shop -o a.tar')
    await refuses('volume export shop/web -o a.tar', /--without shop\/db\n/)
  })

  test('needs one for a volume with a driver, also without a record, unless it is a tmpfs', async (t) => {
    const { refuses, succeed, docker, h2 } = await lacking(t)
    Object.assign(await docker.inspectVolume('shop_cache'), { Options: { type: 'tmpfs' } })
    assert.match(await succeed('volume export shop -o a.tar'), /lacks the volume shop_cache/)
    Object.assign(await docker.inspectVolume('shop_cache'), { Options: { type: 'nfs' } })
    for (const name of ['shop_share', 'shop_plain', 'shop2_share']) {
      const labels = { 'com.docker.compose.project': name.split('_')[0]! }
      await h2.docker.createVolume(name, { labels })
      if (name.endsWith('share'))
        Object.assign(await h2.docker.inspectVolume(name), { Driver: 'nfs' })
    }
    await refuses(
      'volume export shop -o a.tar',
      /a.tar --without shop_cache --without shop_share\n/,
    )
    await succeed('volume export shop/db -o a.tar')
  })
})

describe('the export of a volume', () => {
  test('reads a consistent copy, and deletes only that', async (t) => {
    const { stock, succeed, exported, volumes, load } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data')
    assert.doesNotMatch(await succeed('volume export shop_data -o a.tar'), /lacks/)
    assert.deepEqual([exported(), volumes()], [['export of shop_data'], ['shop_data']])
    assert.deepEqual(load().subarray(-1_024), Buffer.alloc(1_024))
  })

  test('names the other volumes of its service, and what is written inside it', async (t) => {
    const { stock, succeed, docker, run, anonymous } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data', 'shop_logs')
    await stock('h1', 'shop/web', 'shop_uploads')
    await stock('h2', 'shop/db', 'shop_elsewhere')
    const mounts = ['shop_data:/data', `${anonymous('in')}:/data/in`, 'read:/data/ro:ro']
    await run('db', {}, { mounts: [...mounts, 'beside:/data2', 'deep:/data2/in'] })
    const [user] = (await docker.listContainers()).filter(({ Names }) => Names[0] === '/db')
    const other = { Source: '/srv/x', RW: true }
    ;(user!.Mounts as object[]).push(
      { ...other, Type: 'bind', Destination: '/data/x' },
      { ...other, Type: 'tmpfs', Destination: '/data/tmp' },
    )
    assert.match(
      await succeed('volume export shop_data -o a.tar'),
      /lacks the volume shop_logs, the anonymous volume \w+ \(mounted inside it, at \/data\/in\), the path \/srv\/x \(mounted inside it, at \/data\/x\); for all volumes of its service: serfnode volume export shop\/db\n/,
    )
  })

  test('refuses one that is gone, and a copy that may be incomplete', async (t) => {
    const { stock, refuses, docker, posts } = await openArchiveCluster(t)
    await stock('h1', 'shop/db', 'shop_data')
    await docker.removeVolume('shop_data')
    await refuses('volume export shop_data -o a.tar', /shop_data is gone from h1/)
    for (const role of ['stage', 'incoming', 'export']) {
      await createCopyVolume(docker, `shop_data.${role}-${ID}`, {})
      await refuses(`volume export shop_data.${role}-${ID} -o a.tar`, /may be incomplete/)
    }
    assert.deepEqual(posts, [])
  })

  test('reads superseded data as it is, and a standby only if it has a complete copy', async (t) => {
    const { succeed, refuses, docker, exported, posts } = await openArchiveCluster(t)
    for (const role of ['superseded', 'standby'])
      await createCopyVolume(docker, `shop_data.${role}-${ID}`, {})
    const { execStream } = docker
    docker.execStream = (id, options) =>
      options.stdin ? execStream(id, options) : Promise.resolve(printing() as never)
    await succeed(`volume export shop_data.superseded-${ID} -o a.tar`)
    assert.deepEqual([exported(), posts], [['superseded of shop_data'], []])
    await refuses(`volume export shop_data.standby-${ID} -o a.tar`, /has no complete copy/)
  })
})
