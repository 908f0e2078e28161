import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listSources } from '../../../src/operations/backup/worker/list-sources.ts'
import { mountsEntry } from '../../../src/spec/service/copied-paths.ts'
import { mount, SETTINGS, service, specsOf } from './fixtures.ts'

const volume = (name: string, owner: string, changes = {}) => ({
  name,
  project: 'shop',
  service: owner,
  host: 'h1',
  state: 'used',
  ...changes,
})
const set = (services: string[], ...names: string[]) => ({
  services,
  host: 'h1',
  volumes: names.map((name) => ({ name })),
})

const withDb = (keys: string) =>
  specsOf(`services: { db: { image: app, ${keys} } }\nvolumes: { data: , files: }`)

const CLUSTER = {
  specs: await withDb('volumes: ["data:/var/lib/postgresql/data"]'),
  services: [
    service('db', { mounts: [mount('./wal', ['h1'], true, '/var/lib/postgresql/wal')] }),
    service('web', { mounts: [mount('./media'), mount('./logs'), mount('./conf', ['h1'], false)] }),
    service('resizer', {
      mounts: [
        mount('./media/small'),
        ...['/var/run/docker.sock', '/etc/localtime', '/lib/modules'].map((path) => mount(path)),
        mount('/', ['h1'], false),
      ],
    }),
    service('other', { project: 'blog', mounts: [mount('/srv/blog')] }),
  ],
  volumes: [
    volume('shop_data', 'db'),
    volume('shop_uploads', 'web'),
    volume('shop_cache', 'web'),
    volume('blog_data', 'other', { project: 'blog' }),
  ],
  sets: [
    set(['shop/db'], 'shop_data'),
    set(['shop/web'], 'shop_cache', 'shop_uploads'),
    set(['blog/other'], 'blog_data'),
  ],
}

const list = (settings = {}, cluster = {}, only?: Parameters<typeof listSources>[2]) => {
  const { dumps, sets, paths, gaps } = listSources(
    { ...SETTINGS, ...settings },
    { ...CLUSTER, ...cluster } as never,
    only,
  )
  return [
    ...dumps.map((name) => `dump of ${name}`),
    ...sets.flatMap(({ volumes }) => volumes.map(({ name }) => name)),
    ...paths.map(({ path, services }) => `${path} of ${services}`),
    ...gaps.map(({ what, reason }) => `no ${what}: ${reason}`),
  ]
}

describe('what a backup has', () => {
  test('is a replicated volume and none of its copies, or a gap while it is not mounted', () => {
    const volumes = [1, 2].map((member) =>
      volume(`shop_files.copy.${member}`, 'files-copy', { member }),
    )
    const listFiles = (sets: object[], settings = {}) =>
      list(settings, { volumes, sets, services: [] })
    assert.deepEqual(listFiles([set(['shop/web'], 'shop_files')]), ['shop_files'])
    assert.deepEqual(listFiles([]), ['no shop_files: no running service has it mounted'])
    assert.deepEqual(listFiles([], { exclude: ['shop_files'] }), [])
  })

  test("is the project's dumps, volumes and writable paths, and no files of a database with a dump", () => {
    assert.deepEqual(list(), [
      'dump of db',
      'shop_cache',
      'shop_uploads',
      './logs of web',
      './media of web,resizer',
    ])
  })

  test("has a database's files if there is no dump, or if its release is unknown", () => {
    assert.deepEqual(list({ commands: {} }).slice(0, 1), ['shop_data'])
    assert.ok(list({}, { specs: {} }).includes('./wal of db'))
  })

  test('is not what the file leaves out', () => {
    assert.deepEqual(list({ exclude: ['shop_cache', './logs'] }), [
      'dump of db',
      'shop_uploads',
      './media of web,resizer',
    ])
    assert.deepEqual(list({ skipped: ['web'] }), ['dump of db', './media/small of resizer'])
  })

  test('includes a volume that a service with a dump shares', () => {
    assert.ok(list({}, { sets: [set(['shop/db', 'shop/web'], 'shop_data')] }).includes('shop_data'))
  })

  test('has a gap for each volume that cannot be copied', () => {
    const volumes = [
      volume('shop_m.1', 'm', { member: 1 }),
      volume('shop_g', 'g'),
      volume('shop_g', 'g'),
      volume('shop_l', 'l', { state: 'lost' }),
    ]
    assert.deepEqual(
      list({}, { services: [], sets: [], volumes }).map((line) => line.slice(0, 24)),
      ['no shop_m.1: members nee', 'no shop_g: with mode: gl', 'no shop_l: it is lost'],
    )
    assert.deepEqual(
      list({ skipped: ['m', 'g'], exclude: ['shop_l'] }, { services: [], sets: [], volumes }),
      [],
    )
  })

  test("has a gap for each of the host's own folders that a service writes to", () => {
    const volumeFolder = '/var/lib/docker/volumes/old/_data'
    const services = [
      service('web', { mounts: ['/tmp', '/var/log', '/var/log/web'].map((path) => mount(path)) }),
      service('cron', { mounts: [mount('/tmp'), mount('/var/log', ['h1'], false)] }),
      service('wiki', { mounts: [mount(volumeFolder)] }),
    ]
    const found = (settings = {}) => {
      const cluster = { ...CLUSTER, services, sets: [], volumes: [] }
      const { paths, gaps } = listSources({ ...SETTINGS, ...settings }, cluster as never)
      return [paths.map(({ path }) => path), gaps.map((gap) => `${gap.what} of ${gap.services}`)]
    }
    assert.deepEqual(found(), [
      ['/var/log/web'],
      ['/tmp of web,cron', '/var/log of web', `${volumeFolder} of wiki`],
    ])
    assert.deepEqual(found({ exclude: ['/tmp', '/var/log'], skipped: ['wiki'] }), [
      ['/var/log/web'],
      [],
    ])
  })

  test('has such a gap also beside volumes that are copied, but not before a restore', () => {
    const volumes = [...CLUSTER.volumes, volume('shop_lost', 'web', { state: 'lost' })]
    assert.equal(list({}, { volumes }).at(-1), 'no shop_lost: it is lost')
    assert.equal(
      list({}, { volumes }, { dumps: [], sets: [], paths: ['./media'] }).at(-1),
      './media of web,resizer',
    )
  })

  test('needs the dump of a database without a volume', () => {
    assert.deepEqual(list({}, { services: [service('db')], sets: [], volumes: [] }), ['dump of db'])
    assert.deepEqual(list({}, { services: [service('web')], sets: [], volumes: [] }), [])
  })

  test('needs the dump of a database that is down, but not of one that never ran', () => {
    assert.deepEqual(list({}, { services: [], sets: [], volumes: [volume('shop_data', 'db')] }), [
      'dump of db',
    ])
    assert.deepEqual(list({}, { services: [], sets: [], volumes: [] }), [])
  })

  test('is, before a restore, what that replaces, whatever the file leaves out by now', () => {
    const nothing = { dumps: [], sets: [], paths: [] }
    assert.deepEqual(list({}, {}, { ...nothing, dumps: ['db'] }), ['dump of db'])
    const sets = [
      { services: ['web'], volumes: ['shop_uploads'] },
      { services: ['db'], volumes: ['shop_data'] },
    ]
    for (const settings of [
      { skipped: ['web'] },
      { exclude: ['shop_cache', 'shop_uploads', './logs'] },
    ])
      assert.deepEqual(list(settings, {}, { dumps: [], sets, paths: ['./logs', './wal'] }), [
        'shop_data',
        'shop_uploads',
        './wal of db',
        './logs of web',
      ])
    // An anonymous volume has another name once its replica was created anew.
    assert.deepEqual(
      list({}, {}, { ...nothing, sets: [{ services: ['web'], volumes: ['gone'] }] }),
      ['shop_cache', 'shop_uploads'],
    )
  })
})

describe('the files of a service with a dump', () => {
  const listFiles = async (keys: string, replaces?: string[], cluster = {}) =>
    list(
      { commands: { db: { dump: [], restore: [], replaces } } },
      {
        specs: await withDb(keys),
        services: [service('db', { mounts: [mount('./media')] })],
        volumes: [],
        sets: [set(['shop/db'], 'shop_data', 'shop_files')],
        ...cluster,
      },
    ).slice(1)

  test('are stored too, unless they are in the usual folder of a database', async () => {
    const all = ['shop_data', 'shop_files', './media of db']
    assert.deepEqual(await listFiles('volumes: ["data:/db", "files:/uploads"]'), all)
    assert.deepEqual(await listFiles('volumes: ["data:/var/lib", "files:/var/lib/mysql2"]'), all)
    assert.deepEqual(
      await listFiles('volumes: ["data:/var/lib/mysql", "files:/uploads"]'),
      all.slice(1),
    )
    assert.deepEqual(
      await listFiles(
        'volumes: ["data:/db", "files:/uploads"], environment: { A: /uploads, PGDATA: /db/pg }',
      ),
      all.slice(1),
    )
  })

  test('are those outside `replaces`, if the file has that', async () => {
    const keys = 'volumes: ["data:/var/lib/mysql", "files:/db/files"]'
    assert.deepEqual(await listFiles(keys, ['/db', '/mounted']), ['shop_data'])
    assert.deepEqual(await listFiles(keys, []), ['shop_data', 'shop_files', './media of db'])
  })

  test('include an anonymous volume elsewhere', async () => {
    const volumes = ['/var/lib/mysql', '/uploads'].map((target) => ({
      name: target,
      anonymous: { target },
    }))
    assert.deepEqual(
      await listFiles('init: true', undefined, {
        services: [service('db')],
        sets: [{ ...set(['shop/db']), volumes }],
      }),
      ['/uploads'],
    )
  })

  test('are a gap if members have a second volume, until `replaces` lists it', async () => {
    const members = (...names: string[]) => ({
      services: [service('db')],
      sets: [],
      volumes: names.map((name) => volume(name, 'db', { member: 1 })),
    })
    const [one, two] = ['"data:/db"', '"data:/db", "files:/uploads"'].map(
      (mounts) => `volumes: [${mounts}], x-serfnode: { members: true }`,
    ) as [string, string]
    assert.deepEqual(await listFiles(one, undefined, members('shop_data.1')), [])
    const both = members('shop_data.1', 'shop_files.1')
    assert.equal((await listFiles(two, undefined, both)).length, 2)
    assert.match(
      (await listFiles(two, ['/db'], both)).join(),
      /^no shop_files.1: members need [^:]*$/,
    )
    assert.deepEqual(await listFiles(two, ['/db', '/uploads'], both), [])
  })
})

describe('the containers that are paused for a path', () => {
  test('mount it, a part of it or a folder around it, but not the whole host', () => {
    const sources = [
      '/srv/shop/media',
      '/srv/shop/media/small',
      '/srv/shop',
      '/srv/shop/media2',
      '/',
    ]
    assert.deepEqual(
      sources.filter((Source) => mountsEntry({ Type: 'bind', Source }, '/srv/shop/media/')),
      sources.slice(0, 3),
    )
    assert.equal(
      mountsEntry({ Type: 'volume', Name: 'data', Source: '/srv/docker/data' }, '/srv/'),
      false,
    )
  })
})
