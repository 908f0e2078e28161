import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type BackupIndex, parseIndex } from '../../../src/operations/backup/backup-catalog.ts'
import { chooseBackup } from '../../../src/operations/backup/restore/choose-backup.ts'
import {
  locatePaths,
  planBackupRestore,
} from '../../../src/operations/backup/restore/plan-backup-restore.ts'
import { formatError } from '../../../src/operations/format-error.ts'
import { backupsOf, mount, SETTINGS, service, taken } from './fixtures.ts'

const [FIRST, SECOND, THIRD] = ['2027-01-01T03', '2027-01-02T03', '2027-01-03T03']

const refusalOf = (work: () => unknown): string => {
  try {
    work()
  } catch (error) {
    return formatError(error, { paint: (_, text) => text }).join('\n')
  }
  assert.fail('it was not refused')
}

describe('the backup that a restore takes', () => {
  test('is the newest, and never one that was interrupted or that undoes a restore', () => {
    for (const kind of ['undo', 'none'])
      assert.equal(
        chooseBackup(backupsOf(taken(SECOND), taken(FIRST), taken(THIRD, { kind })), {}).id,
        SECOND,
      )
  })

  test('is any that is named, if it exists', () => {
    const backups = backupsOf(taken(FIRST, { kind: 'undo' }), taken(SECOND))
    assert.equal(chooseBackup(backups, { from: FIRST }).id, FIRST)
    assert.match(
      refusalOf(() => chooseBackup(backups, { from: 'x' })),
      /has no backup x/,
    )
    assert.match(
      refusalOf(() => chooseBackup([], {})),
      /there is no backup of the project/,
    )
  })

  test('must be named if a new deployment has taken backups too', () => {
    const backups = backupsOf(taken(FIRST), taken(SECOND), taken(THIRD, { series: 'b' }))
    assert.match(
      refusalOf(() => chooseBackup(backups, { service: 'db' })),
      /choose one\n.*restore db --from 2027-01-02T03\n.*--from 2027-01-03T03$/,
    )
  })

  test('is offered for the same project as was asked for', () => {
    const backups = backupsOf(taken(FIRST), taken(THIRD, { series: 'b' }))
    assert.match(
      refusalOf(() => chooseBackup(backups, { flags: ['-f a.yaml', '--as look'] })),
      /: serfnode backup restore -f a.yaml --as look --from 2027-01-03T03$/,
    )
  })

  test('is the newest with the service, and must be named for the project if the newest is partial', () => {
    const backups = backupsOf(taken(FIRST), taken(SECOND, { kind: 'partial', lacks: ['db'] }))
    assert.deepEqual(
      ['db', 'web'].map((service) => chooseBackup(backups, { service }).id),
      [FIRST, SECOND],
    )
    assert.match(
      refusalOf(() => chooseBackup(backups, {})),
      /is partial; choose one\n.*01T03\n.*without db.*02T03$/,
    )
  })
})

const stored = { file: 'file', snapshot: 'abcdef01', bytes: 1 }
const MEDIA = {
  ...stored,
  type: 'path' as const,
  services: ['web'],
  path: './media',
  host: 'one',
  is_file: false,
}
const INDEX: BackupIndex = {
  version: 1,
  missing: [],
  parts: [
    { ...stored, type: 'dump', services: ['db'] },
    {
      ...stored,
      type: 'volumes',
      services: ['web', 'resizer', 'search'],
      sets: [
        { services: ['web', 'resizer'], volumes: ['shop_uploads'] },
        { services: ['search'], volumes: ['shop_index'] },
      ],
    },
    MEDIA,
  ],
}
const HOSTS = [
  { id: 'h1', name: 'one', state: 'up' },
  { id: 'h2', name: 'two', state: 'up' },
]
const DEPLOYED = [
  service('db', { needs: ['etcd'] }),
  service('web', { mounts: [mount('./media')] }),
  ...['etcd', 'resizer', 'search', 'worker'].map((name) => service(name)),
]

const plan = (name?: string, cluster = {}, settings = SETTINGS) =>
  planBackupRestore(INDEX, name, settings, {
    deployed: DEPLOYED,
    hosts: HOSTS,
    ...cluster,
  } as never)

describe('the plan of a restore', () => {
  test('has all parts for the project, and for a service also the volumes that it shares', () => {
    assert.deepEqual(plan().items, ['shop_uploads', 'shop_index', './media', 'the data of db'])
    assert.deepEqual(
      [plan('db').items, plan().created, plan().started],
      [['the data of db'], [], []],
    )
    const { items, withFiles } = plan('web')
    assert.deepEqual(
      [items, withFiles],
      [
        ['shop_uploads', './media'],
        ['web', 'resizer'],
      ],
    )
  })

  test('creates the services with folders and starts those with dumps, on a new cluster or after host rm', () => {
    const { created, started } = plan(undefined, { deployed: [] })
    assert.deepEqual([created, started], [['web'], ['db']])
    assert.deepEqual(plan('web', { hosts: HOSTS.slice(1) }).created, ['web'])
    assert.deepEqual(plan('db', { deployed: [service('db', { ready: 0 })] }).started, ['db'])
  })

  test('is refused for what the backup lacks, a dump without a command, and a folder on a dead host', () => {
    assert.match(
      refusalOf(() => plan('worker')),
      /has no data of worker\nit has data of db, web/,
    )
    assert.match(
      refusalOf(() => plan('db', {}, { ...SETTINGS, commands: {} })),
      /no command to restore it/,
    )
    const hosts = [{ ...HOSTS[0], state: 'gone' }]
    assert.match(
      refusalOf(() => plan('web', { hosts })),
      /one is unreachable.*host rm one/s,
    )
    assert.deepEqual(plan('search', { hosts }).items, ['shop_index'])
  })

  test('writes a path only where a service mounts it for writing', () => {
    const locate = (parts: (typeof MEDIA)[], ...mounts: object[]) =>
      locatePaths(parts, { deployed: [service('web', { mounts })], hosts: HOSTS } as never).map(
        ({ host, entry }) => `${host} ${entry}`,
      )
    assert.deepEqual(locate([MEDIA], mount('./media', ['h2'])), ['h2 /srv/shop/media/'])
    assert.deepEqual(locate([{ ...MEDIA, is_file: true }], mount('./media')), [
      'h1 /srv/shop/media',
    ])
    assert.match(
      refusalOf(() => locate([{ ...MEDIA, path: '/root' }], mount('./media'))),
      /no service mounts it/,
    )
    assert.match(
      refusalOf(() => locate([MEDIA], mount('./media', ['h1'], false))),
      /no service mounts it/,
    )

    assert.deepEqual(locate([{ ...MEDIA, host: 'two' }], mount('./media', ['h1', 'h2'])), [
      'h2 /srv/shop/media/',
    ])
    const perHost = [{ ...MEDIA, host: 'two' }, MEDIA]
    assert.deepEqual(locate(perHost, mount('./media', ['h1', 'h2'])), [
      'h2 /srv/shop/media/',
      'h1 /srv/shop/media/',
    ])
    assert.match(
      refusalOf(() => locate(perHost, mount('./media'))),
      /has that of two, and it is mounted on one/,
    )
  })

  test('comes only from an index of a known version', () => {
    assert.deepEqual(parseIndex(JSON.stringify(INDEX)), INDEX)
    for (const text of [
      '',
      JSON.stringify({ ...INDEX, version: 2 }),
      JSON.stringify(INDEX).replace('abcdef01', '--help'),
    ])
      assert.throws(() => parseIndex(text), /damaged, or of a newer version/)
  })
})
