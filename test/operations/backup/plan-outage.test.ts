import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planOutage } from '../../../src/operations/backup/restore/plan-outage.ts'
import { mount, SETTINGS, service, specsOf } from './fixtures.ts'

const AFTER = (job: string) =>
  `depends_on: { ${job}: { condition: service_completed_successfully } }`
const SHOP = await specsOf(`
services:
  etcd: { image: app }
  prepare: { image: app }
  db:
    image: app
    volumes: ["data:/data"]
    networks: { back: { aliases: [orders] } }
    depends_on: { etcd: { condition: service_started }, prepare: { condition: service_completed_successfully } }
  migrate: { image: app, depends_on: [db] }
  assets: { image: app }
  web: { image: app, volumes: ["uploads:/u", "/srv/shop/media:/m"], ${AFTER('assets')} }
  worker: { image: app, ${AFTER('migrate')} }
  thumbs: { image: app, volumes: ["/srv/shop/media/small:/m:ro"] }
  monitor: { image: app, volumes: ["/:/host:ro", "/srv/other:/o"] }
  queue: { image: app, depends_on: [keeper] }
  keeper: { image: app }
  wiki: { image: app, depends_on: [db] }
  report: { image: app, x-serfnode: { schedule: { cron: "@daily" } } }
  paused: { image: app, scale: 0, x-serfnode: { schedule: { cron: "@daily" } } }
  serfnode-backup: { image: app, x-serfnode: { schedule: { cron: "@daily" } } }
networks: { back: }
volumes: { data: , uploads: }`)

const COMMANDS = Object.fromEntries(
  ['db', 'queue', 'wiki'].map((name) => [name, SETTINGS.commands['db']]),
)
const DUMP = { dumped: ['db'] }
const UPLOADS = { withFiles: ['web'], sets: [{ services: ['web'], volumes: ['shop_uploads'] }] }
const MEDIA = { withFiles: ['web'], paths: [{ path: './media' }] }

const plan = (
  restored: object,
  { isWhole = false, others = {}, states = {} as Record<string, string | undefined> } = {},
) => {
  const specs = new Map([
    ...Object.entries(SHOP).map(([name, spec]) => [`shop/${name}`, spec] as const),
    ...Object.entries(others).map(([name, spec]) => [`blog/${name}`, spec] as const),
  ])
  const replicas = [...specs.keys()].map((key) => {
    const [project, name = ''] = key.split('/')
    const state = name in states ? states[name] : 'running'
    return { project, service: name, number: 1, status: state && { state } }
  })
  const deployed = [service('web', { mounts: [mount('./media'), mount('/srv/other')] })]
  const outage = planOutage(
    { sets: [], paths: [], withFiles: [], dumped: [], ...restored } as never,
    isWhole,
    { project: 'shop', commands: COMMANDS } as never,
    { deployed, specs, replicas } as never,
  )
  return Object.fromEntries(
    Object.entries(outage).map(([key, names]) => [key, names.join(' ').replaceAll('shop/', '')]),
  )
}

describe('the outage of a restore', () => {
  test('for a dump has every service and job but the database, other databases, and what those need', () => {
    assert.deepEqual(plan(DUMP), {
      writers:
        'prepare migrate assets web worker thumbs monitor wiki report paused serfnode-backup',
      databases: '',
      running: 'web.1 worker.1 thumbs.1 monitor.1 wiki.1 report serfnode-backup',
      migrations: 'prepare migrate assets',
    })
  })

  test('for files has only those who mount them, and the job of the backups', () => {
    assert.deepEqual(plan(UPLOADS), {
      writers: 'web serfnode-backup',
      databases: '',
      running: 'web.1 serfnode-backup',
      migrations: 'assets',
    })
    assert.equal(plan(MEDIA)['writers'], 'web thumbs serfnode-backup')
  })

  test('for a whole project without a dump has all but the databases', () => {
    assert.equal(
      plan(UPLOADS, { isWhole: true })['writers'],
      'migrate assets web worker thumbs monitor report paused serfnode-backup',
    )
  })

  test('has a database whose files are replaced, and its migration follows', () => {
    const files = { withFiles: ['db'], sets: [{ services: ['db'], volumes: ['anonymous'] }] }
    const { writers, databases, migrations } = plan(files)
    assert.deepEqual(
      [writers, databases, migrations],
      ['db serfnode-backup', '', 'prepare migrate'],
    )
    const both = plan({ ...files, ...DUMP })
    assert.deepEqual([both['databases'], both['running']?.split(' ')[0]], ['db', 'db.1'])
    assert.doesNotMatch(both['writers'] ?? '', /db/)
  })

  test('starts nothing afterwards that was stopped before', () => {
    const states = { web: 'stopped', worker: 'done', thumbs: undefined, monitor: 'backoff' }
    assert.equal(plan(DUMP, { states })['running'], 'monitor.1 wiki.1 report serfnode-backup')
  })

  test('has the services of other projects that use the data, with their migrations', async () => {
    const others = await specsOf(`
name: blog
services:
  by-name: { image: app, environment: { URL: "postgres://DB.shop.serf/blog" }, ${AFTER('schema')} }
  by-alias: { image: app, command: [run, orders.shop.serf] }
  by-network: { image: app, networks: [default, back] }
  by-file: { image: app }
  by-volume: { image: app, volumes: ["uploads:/u"] }
  by-folder: { image: app, volumes: ["/srv/shop:/s"] }
  schema: { image: app }
  db: { image: app, environment: { A: web.shop.serf, B: db.shop2.serf }, ${AFTER('migrate')} }
  migrate: { image: app }
networks: { back: { name: shop_back, external: true } }
volumes: { uploads: { name: shop_uploads, external: true } }`)
    Object.assign(others['by-file'] ?? {}, { files: [{ content: btoa('host = db.shop.serf') }] })
    const ofBlog = (restored: object, key = 'writers') =>
      plan(restored, { others })
        [key]?.match(/(?<=blog\/)\S+/g)
        ?.join(' ')
    assert.equal(ofBlog(DUMP), 'by-name by-alias by-network by-file')
    assert.equal(ofBlog(DUMP, 'migrations'), 'schema')
    assert.deepEqual([ofBlog(UPLOADS), ofBlog(MEDIA)], ['by-volume', 'by-folder'])
  })
})
