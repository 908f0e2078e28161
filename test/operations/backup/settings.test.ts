import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toBackupSpec } from '../../../src/operations/backup/backup-job.ts'
import { readBackupSettings } from '../../../src/operations/backup/backup-settings.ts'
import { DATABASE_COMMANDS } from '../../../src/operations/backup/databases/commands.ts'
import { explainResticOutput } from '../../../src/operations/backup/worker/restic.ts'
import { assertSameProject } from '../../../src/operations/project/same-project.ts'
import { findOrphans } from '../../../src/operations/up/orphans.ts'
import { parseBackupSettings } from '../../../src/spec/service/backup.ts'
import { IMAGE, loadProject } from '../../spec/compose/load-project.ts'
import { SETTINGS } from './fixtures.ts'

const KEYS = 'to: "s3:x/y", environment: { RESTIC_PASSWORD: p }'
const load = (keys = KEYS, services = 'web: { image: app }', rest = '') =>
  loadProject(`x-serfnode:\n  backup: { ${keys} }\nservices: { ${services} }\n${rest}`, {
    env: { KEY: 'private key' },
  })
const read = async (...args: Parameters<typeof load>) => readBackupSettings(await load(...args))

describe('x-serfnode.backup', () => {
  test('has defaults, and collects the keys of the services of all profiles', async () => {
    const services = `web: { image: app, volumes: ["cache:/c", "./logs:/l", "/srv/x:/x"] }, etcd: { image: app, x-serfnode: { backup: false } },
      db: { image: app, profiles: [x], volumes: ["wal:/w"], x-serfnode: { backup: { dump: "a | b", restore: [c, d] } } }`
    const keys = `${KEYS}, exclude: [cache, wal, shop_old, ./logs/, /srv/x/], secrets: [key]`
    const settings = await read(
      keys,
      services,
      'volumes: { cache: , wal: }\nsecrets: { key: { environment: KEY } }',
    )
    assert.deepEqual(parseBackupSettings(settings), {
      project: 'shop',
      repository: 's3:x/y',
      environment: { RESTIC_PASSWORD: 'p' },
      secrets: { key: 'private key' },
      options: [],
      keep: { last: 3, daily: 14, monthly: 12 },
      rehearse: 30 * 86_400_000,
      timeout: 12 * 3_600_000,
      commands: { db: { dump: ['sh', '-ec', 'a | b'], restore: ['c', 'd'] } },
      skipped: ['etcd'],
      exclude: ['shop_cache', 'shop_wal', 'shop_old', './logs', '/srv/x'],
    })
  })

  test("gives a database Serfnode's commands, and keeps what the file says about its dump", async () => {
    const long = '{ type: mariadb, replaces: [/data], omits: [test], external: true }'
    const services = `a: { image: app, x-serfnode: { backup: postgres } }, b: { image: app, x-serfnode: { backup: ${long} } }`
    assert.deepEqual(parseBackupSettings(await read(KEYS, services)).commands, {
      a: { type: 'postgres', ...DATABASE_COMMANDS.postgres },
      b: {
        type: 'mariadb',
        ...DATABASE_COMMANDS.mariadb,
        replaces: ['/data'],
        omits: ['test'],
        external: true,
      },
    })
  })

  test('is refused with its line, and without a secret', async () => {
    for (const [args, expected] of [
      [['to: /mnt/hunter2'], /:2:.*expected a repository of restic outside the hosts/],
      [
        ['to: "s3:x", environment: { RESTIC_PASSWORD: "" }'],
        /:2:.*expected a value for RESTIC_PASSWORD/,
      ],
      [['to: "s3:x", environment: [[hunter2]]'], /:2:.*expected a map of up to 50 variables/],
      [[`${KEYS}, keep: { daily: 0 }`], /:2:.*daily/],
      [[`${KEYS}, exclude: [upload]`], /:2:.*upload is no volume/],
      [[`${KEYS}, exclude: [/uploads]`], /:2:.*uploads is no volume/],
      [[`${KEYS}, secrets: [key]`], /:2:.*key is not defined/],
      [[KEYS, 'serfnode-backup: { image: app }'], /:3:.*rename the service/],
      [[KEYS, 'db: { image: app, x-serfnode: { backup: { dump: a } } }'], /:3:.*restore/],
      [
        [KEYS, 'db: { image: app, x-serfnode: { backup: { dump: a, restore: "" } } }'],
        /:3:.*expected a command/,
      ],
      [
        [KEYS, 'db: { image: app, x-serfnode: { backup: mongo } }'],
        /:3:.*postgres, mariadb or false/,
      ],
      [
        [KEYS, 'db: { image: app, x-serfnode: { backup: { type: postgres, dump: a } } }'],
        /:3:.*only a type/,
      ],
      [
        [KEYS, 'db: { image: app, x-serfnode: { backup: { type: postgres, replaces: [data] } } }'],
        /:3:.*a path in the container/,
      ],
    ] as [[string, string?], RegExp][])
      await assert.rejects(read(...args), ({ message }: Error) => {
        assert.match(message, expected)
        return !message.includes('hunter2')
      })
  })

  test('with an empty `to` sets up nothing, and leaves a deployed job as an orphan', async () => {
    const job = [{ project: 'shop', name: 'serfnode-backup' }]
    assert.equal(await read('to: ""'), undefined)
    assert.deepEqual(
      [findOrphans(await load('to: ""'), job), findOrphans(await load(), job)],
      [['serfnode-backup'], []],
    )
  })

  test("does not make another folder's app of the same name pass for this one", async () => {
    const project = await load()
    assert.throws(() => assertSameProject(project, ['serfnode-backup', 'blog']), /only blog$/)
    assertSameProject(project, ['serfnode-backup'])
  })
})

describe('the job of a backup', () => {
  const spec = toBackupSpec({ name: 'shop' }, SETTINGS, {
    name: 'image',
    image: IMAGE,
    socket: '/run/docker.sock',
  })

  test('is tied to no host, and has its secrets in no variable', () => {
    const { of_home, has_data, has_folder } = spec.placement
    assert.deepEqual(
      [of_home, has_data, has_folder, spec.schedule?.cron],
      [[], false, false, '30 3 * * *'],
    )
    assert.doesNotMatch(JSON.stringify({ ...spec, files: [] }), /"secret"|example\.com/)
  })

  test("quotes restic's cause without a secret", () => {
    const access = {
      repository: 'rest:https://me:hunter2@example.com',
      environment: { AWS_SECRET_ACCESS_KEY: 'abc123' },
    }
    const output =
      'Save(<data/1>) returned error, retrying after 1s: abc123 at me:hunter2 is full\nFatal: context canceled\n'
    assert.equal(explainResticOutput(output, access), '*** at me:*** is full')
    assert.equal(
      explainResticOutput('subprocess ssh: Permission denied\nFatal: EOF', access),
      'subprocess ssh: Permission denied',
    )
    assert.equal(
      explainResticOutput('{"message":"Fatal: denied\\nIs there a repository?"}\n', access),
      'denied',
    )
  })
})
