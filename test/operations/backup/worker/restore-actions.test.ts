import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireHost } from '../../../../src/connect/nodes/find-host.ts'
import { createRestoreActions } from '../../../../src/operations/backup/restore/restore-actions.ts'
import { requireProject } from '../../../../src/operations/project/find-project.ts'
import { currentHost } from '../../../cli/stocked-cluster.ts'
import { serviceView } from '../../../cli/stocked-host.ts'
import { loadProject } from '../../../spec/compose/load-project.ts'
import { openShop } from '../../up/previewed-shop.ts'
import { openStockedWorker } from './stocked-worker.ts'

const noWorker = () => assert.fail('no step here needs the worker')

/** In `shop` and in `shop2`, `web` needs `migrate`, which needs `db`. `report` has a schedule. */
const open = async (t: TestContext) => {
  const shop = await openStockedWorker(t)
  const { routes, services, replicas, h1, context } = shop
  /** What the hosts were asked to do, such as `shutdown shop/web.1`. */
  const asked: string[] = []
  const refused = new Set<string>()
  const since = '2027-01-01T00:00:00Z'
  for (const project of ['shop', 'shop2']) {
    const view = (name: string, facts = {}) => ({ ...serviceView(`${project}/${name}`), ...facts })
    services.push(
      view('web', { needs: ['migrate'] }),
      view('migrate', { needs: ['db'] }),
      view('db'),
      view('report', { schedule: { cron: '@daily' } }),
    )
    for (const name of ['web', 'db'])
      await shop.place(`${project}/${name}/1`, { status: { state: 'running', since } })
    routes[`/v1/projects/${project}/replicas`] = async ({ action, replicas: named }) => {
      for (const { service, number } of named) {
        if (refused.has(service)) throw new Error(`${service} is stuck`)
        asked.push(`${action} ${project}/${service}.${number}`)
        const container = `${project}-${service}-${number}`
        const [isStart, { docker }] = [action === 'start', h1]
        await (isStart
          ? docker.startContainer(container)
          : docker.stopContainer(container, { timeoutS: 1 }))
        const replica = replicas.find(
          (each) =>
            each['project'] === project && each['service'] === service && each['number'] === number,
        )
        replica!['status'] = { state: isStart ? 'running' : 'stopped', since }
      }
    }
    routes[`/v1/projects/${project}/scale`] = ({ replicas: counts }) => {
      for (const [name, count] of Object.entries(counts))
        asked.push(`scale ${project}/${name} to ${count}`)
      return { services: [] }
    }
  }
  const project = await loadProject('name: shop\nservices: { web: { image: app } }')
  const actions = createRestoreActions(project, await requireHost(context), noWorker, context)
  /** What an action asks of the hosts, in the order of the alphabet. */
  const askedBy = async (action: () => Promise<void>): Promise<string[]> => {
    asked.length = 0
    await action()
    return asked.toSorted()
  }
  return { ...shop, since, actions, asked, askedBy, refused }
}

describe('a restore', () => {
  test('sees the services of its project, without the job of its backups', async (t) => {
    const { actions, services } = await open(t)
    services.push(serviceView('shop/serfnode-backup'))
    assert.deepEqual(
      (await actions.observe()).deployed.map(({ name }) => name),
      ['web', 'migrate', 'db', 'report'],
    )
  })

  test('stops the replicas and one-off containers of the services that it names, and no others', async (t) => {
    const { actions, askedBy, h1 } = await open(t)
    for (const key of ['shop/web', 'shop2/web']) await h1.oneOff(key)
    const stopped = await h1.stoppedBy(async () =>
      assert.deepEqual(await askedBy(() => actions.stop(['shop/web', 'shop/report', 'shop2/db'])), [
        'scale shop/report to 0',
        'shutdown shop/web.1',
        'shutdown shop2/db.1',
      ]),
    )
    assert.deepEqual(stopped, ['shop-web-1', 'shop-web-run', 'shop2-db-1'])
  })

  test('stops a job that runs and a replica that waits for its restart, but no job that has ended', async (t) => {
    const { actions, askedBy, place, replicas, since } = await open(t)
    const [run, isStopped] = [{ state: 'running' }, true]
    await place('shop/migrate/1', { run, status: { state: 'running', since } })
    await place('shop/migrate/2', { run, status: { state: 'done', since } }, { isStopped })
    await place('shop/cache/1', { status: { state: 'backoff', since } }, { isStopped })
    replicas.push({ project: 'shop', service: 'cache', number: 2, stuck: 'no host fits' })
    assert.deepEqual(await askedBy(() => actions.stop(['shop/migrate', 'shop/cache'])), [
      'shutdown shop/cache.1',
      'shutdown shop/migrate.1',
    ])
  })

  test('takes no standby copy of the data that it is about to replace', async (t) => {
    const { actions, view, posts } = await open(t)
    const standby = { id: 'a', from: 'h1', to: 'h2', volumes: ['data'], services: ['shop/db'] }
    view['custody'] = { handovers: [], moves: [], standbys: [standby] }
    await actions.stop(['shop/db'])
    assert.ok(!posts.includes('h1 /v1/volumes/copy'))
  })

  test('fails if a replica does not stop, or does not start', async (t) => {
    const { actions, refused } = await open(t)
    await actions.stop(['shop/web'])
    refused.add('db').add('web')
    await assert.rejects(actions.stop(['shop/db']), /db is stuck/)
    await assert.rejects(actions.start(['shop/web.1']), /web is stuck/)
  })

  test('suspends a schedule before any stop, and resumes it although a start fails', async (t) => {
    const { actions, asked, refused } = await open(t)
    await actions.stop(['shop/web', 'shop/report'])
    refused.add('web')
    await assert.rejects(actions.start(['shop/web.1', 'shop/report']))
    assert.deepEqual(asked, [
      'scale shop/report to 0',
      'shutdown shop/web.1',
      'scale shop/report to 1',
    ])
  })

  test('fails for a writer on a silent host, and does without one whose host is gone', async (t) => {
    const { actions, askedBy, place, view, since } = await open(t)
    await place('shop/web/2', { host: 'h2', status: { state: 'running', since } })
    view['hosts'] = [currentHost('h1'), currentHost('h2', { state: 'degraded' })]
    await assert.rejects(actions.stop(['shop/web']), /h2 is degraded/)
    view['hosts'] = [currentHost('h1'), currentHost('h2', { state: 'gone' })]
    await actions.stop(['shop/web'])
    assert.deepEqual(await askedBy(() => actions.start(['shop/web.1', 'shop/web.2'])), [
      'start shop/web.1',
    ])
  })

  test('needs no node to stop or start nothing', async (t) => {
    const { actions, routes } = await open(t)
    routes['/v1/hosts'] = () => Promise.reject(new Error('the node is busy'))
    await actions.stop([])
    await actions.startFor([], ['shop/web.1'])
  })

  const ALL = ['shop/web', 'shop/db', 'shop2/web', 'shop2/db']

  test('starts again what ran before it, and nothing else', async (t) => {
    const { actions, askedBy } = await open(t)
    await actions.stop(ALL)
    assert.deepEqual(await askedBy(() => actions.start(['shop/web.1', 'shop/report'])), [
      'scale shop/report to 1',
      'start shop/web.1',
    ])
  })

  test('starts for a database or a migration only that, and what it needs', async (t) => {
    const { actions, askedBy } = await open(t)
    await actions.stop(ALL)
    const running = [...ALL.map((key) => `${key}.1`), 'shop/report']
    const start = (only: string[]) => askedBy(() => actions.startFor(only, running))
    assert.deepEqual(await start([]), [])
    assert.deepEqual(await start(['shop/migrate']), ['start shop/db.1'])
    assert.deepEqual(await start(['shop2/db']), ['start shop2/db.1'])
  })

  test('needs a database to be ready before a migration, and the other services only to start', async (t) => {
    const { actions, routes, replicas } = await open(t)
    await actions.stop(ALL)
    const { '/v1/projects/shop/replicas': start } = routes
    routes['/v1/projects/shop/replicas'] = async (request, closed) => {
      await start!(request, closed)
      for (const each of replicas)
        Object.assign(each['status']!, { health: { status: 'unhealthy' } })
    }
    await assert.rejects(actions.startFor(['shop/migrate'], ['shop/db.1']), /unhealthy/)
    await actions.start(['shop/web.1'])
  })

  test('runs the deployed migrations in their order, and stops at one that fails', async (t) => {
    const { actions, define, services, routes, asked, refused } = await open(t)
    await define('services: { seed: { image: app }, migrate: { image: app } }')
    services.push({ ...serviceView('shop/seed'), needs: ['migrate'] })
    routes['/v1/projects/shop/up'] = ({ services: specs }) => {
      const [name = ''] = Object.keys(specs)
      asked.push(name)
      const trouble = { reason: 'no host fits', code: 'placement', lines: [] }
      const failure = refused.has(name) && { state: 'failed', is_blocked: true, trouble }
      return { services: [{ ...serviceView(`shop/${name}`), ...failure }] }
    }
    const jobs = ['shop/seed', 'shop/removed', 'shop/migrate']
    await actions.migrate(jobs)
    refused.add('migrate')
    await assert.rejects(actions.migrate(jobs), /no host fits/)
    assert.deepEqual(asked, ['migrate', 'seed', 'migrate'])
  })
})

describe('the services that a restore makes from the Compose file', () => {
  const OTHERS = `  db: { image: app, network_mode: none }
  migrate: { image: app, network_mode: none }
`
  const NEEDS =
    'depends_on: { db: { condition: service_started }, migrate: { condition: service_completed_successfully } }'

  /** `old` is deployed, and no longer in the file. */
  const openFile = async (t: TestContext) => {
    const shop = await openShop(t)
    await shop.up(NEEDS, `${OTHERS}  old: { image: app, network_mode: none }\n`)
    shop.define(NEEDS, OTHERS)
    const context = shop.context()
    const project = await requireProject({}, context, 'up')
    const actions = createRestoreActions(project, await requireHost(context), noWorker, context)
    shop.posts.length = 0
    const listPosts = (action: string) =>
      shop.posts.filter((post) => post.startsWith(`/v1/projects/shop/${action}`))
    const listStored = () => listPosts('up').map((post) => JSON.parse(post.replace(/^\S+/, '')))
    return { actions, listPosts, listStored }
  }

  test('are created anew and not started, without those that they need', async (t) => {
    const { actions, listPosts, listStored } = await openFile(t)
    await actions.remove(['web', 'old'])
    await actions.create(['web', 'old'])
    assert.deepEqual(listPosts('down'), ['/v1/projects/shop/down?only=web'])
    const [{ services }] = listStored()
    assert.deepEqual([Object.keys(services), services.web.no_start], [['web'], true])
  })

  test('are deployed with those that they need, which are not replaced, and run no job again', async (t) => {
    const { actions, listPosts, listStored } = await openFile(t)
    await actions.deploy(['web'])
    const [{ services, recreate }] = listStored()
    assert.deepEqual([Object.keys(services).sort(), recreate], [['db', 'web'], false])
    assert.deepEqual(listPosts('down'), [])
  })

  test('are none if the file has none of them, although up would then take all', async (t) => {
    const { actions, listPosts } = await openFile(t)
    await actions.remove(['old'])
    await actions.create(['old'])
    await actions.deploy([])
    assert.deepEqual(listPosts(''), [])
  })
})
