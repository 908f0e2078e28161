import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listSources } from '../../../src/operations/backup/worker/list-sources.ts'
import { mountsEntry } from '../../../src/spec/service/copied-paths.ts'
import { mount, SETTINGS, service } from './fixtures.ts'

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

const CLUSTER = {
  services: [
    service('db', { mounts: [mount('./wal')] }),
    service('web', { mounts: [mount('./media'), mount('./logs'), mount('./conf', ['h1'], false)] }),
    service('resizer', {
      mounts: [
        mount('./media/small'),
        ...['/var/run/docker.sock', '/etc/localtime', '/'].map((path) => mount(path)),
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
  test("is the project's dumps, volumes and writable paths, and no files of a service with a dump", () => {
    assert.deepEqual(list(), [
      'dump of db',
      'shop_cache',
      'shop_uploads',
      './logs of web',
      './media of web,resizer',
    ])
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

  test('has such a gap also beside volumes that are copied, but not before a restore', () => {
    const volumes = [...CLUSTER.volumes, volume('shop_lost', 'web', { state: 'lost' })]
    assert.equal(list({}, { volumes }).at(-1), 'no shop_lost: it is lost')
    assert.equal(
      list({}, { volumes }, { services: ['web'], hasVolumes: true }).at(-1),
      './media of web',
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

  test('is, before a restore, only what that replaces', () => {
    assert.deepEqual(list({}, {}, { services: ['db'], hasVolumes: true }), ['dump of db'])
    assert.deepEqual(list({}, {}, { services: ['web'], hasVolumes: false }), [
      './logs of web',
      './media of web',
    ])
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
