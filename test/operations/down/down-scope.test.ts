import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { NodeError } from '../../../src/connect/api/node-error.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { forwarderContainer } from '../../../src/runtime/ports/forwarder-container.ts'
import { createCopyVolume } from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import { HOST_SETTING_NAMES } from '../../../src/spec/settings/host-settings.ts'
import { createStockedHost, hostView, serviceView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'
import { SHOP_CONTAINERS, stockShops } from '../shop-and-shop2.ts'

const ID = '20270115-020011-ab12'
const DB_DATA = ['of-db', 'of-db-marker', 'shop_data']

describe('down', () => {
  const removals = {
    down: SHOP_CONTAINERS,
    'down -p shop': SHOP_CONTAINERS,
    'down -p shop --remove-orphans': SHOP_CONTAINERS,
    'down --remove-orphans': SHOP_CONTAINERS,
    'down -p sho -v': [],
    'down db': ['shop-db-1'],
    'down -p shop db': ['shop-db-1'],
    'down -p shop cache': [],
    'down -v db': ['shop-db-1', ...DB_DATA],
    'down -v web': ['shop-web-1', 'shop_uploads'],
    'down -v': [...SHOP_CONTAINERS, ...DB_DATA, 'shop_uploads'],
    'down -p shop -f compose.yaml -v': [...SHOP_CONTAINERS, ...DB_DATA, 'shop_uploads'],
    'down -p shop -v': [...SHOP_CONTAINERS, ...DB_DATA, 'shop_uploads', 'shop_old'],
    'compose down': ['shop-db-1', 'shop-web-1'],
    'compose down --remove-orphans': ['shop-db-1', 'shop-old-1', 'shop-web-1'],
  }
  for (const [line, removed] of Object.entries(removals)) {
    test(`"${line}" removes ${removed.join(', ') || 'nothing'}, and kills nothing`, async (t) => {
      const host = await stockShops(t)
      assert.deepEqual(await host.removes(line), removed.toSorted())
      assert.deepEqual(host.killed, [])
    })
  }

  test('does not guess the volumes or images of a service without its file', async (t) => {
    const host = await stockShops(t)
    await host.refuses('down -p shop -v db', /only the Compose file tells which volumes/)
    await host.refuses('down -p shop --rmi all', /only the Compose file tells which images/)
    host.env['COMPOSE_FILE'] = 'compose.yaml'
    assert.deepEqual(await host.removes('down -p shop -v web'), ['shop-web-1', 'shop_uploads'])
    assert.deepEqual(await host.removes('down -p shop --rmi all db'), ['shop-db-1'])
    assert.deepEqual(await host.removes('down -p shop -f deleted.yaml old'), ['shop-old-1'])
  })

  test('-v deletes the volumes although a host cannot delete its saved logs, and says so', async (t) => {
    const host = createStockedHost(t)
    await host.startNode()
    Object.defineProperty(host.answers, '/v1/previous-logs/delete', {
      get: () =>
        Promise.reject(new NodeError({ status: 500, code: 'internal', detail: 'read-only disk' })),
    })
    await host.docker.createVolume('blog_data', { labels: { [PROJECT_LABEL]: 'blog' } })
    assert.match(await host.succeed('down -p blog -v'), /keeps its saved logs.*read-only disk/)
    assert.ok(!host.volumes().includes('blog_data'))
  })

  test('names the orphans that it leaves', async (t) => {
    const host = await stockShops(t)
    assert.match(
      await host.succeed('compose down'),
      /no longer in the file: old;.* remove them: serfnode down -p shop old$/m,
    )
    host.env['COMPOSE_REMOVE_ORPHANS'] = '1'
    assert.doesNotMatch(await host.succeed('compose down'), /no longer/)
    host.env['COMPOSE_REMOVE_ORPHANS'] = '0'
    assert.doesNotMatch(await host.succeed('compose down'), /no longer/)
  })

  test('-v keeps superseded data, unfinished copies and volumes in use, and says so', async (t) => {
    const host = createStockedHost(t)
    for (const project of ['shop', 'shop2'])
      for (const role of ['standby', 'stage', 'superseded', 'incoming', 'export'])
        await createCopyVolume(host.docker, `${project}_data.${role}-${ID}`, {
          [PROJECT_LABEL]: project,
        })
    await host.docker.createVolume('shop_data', { labels: { [PROJECT_LABEL]: 'shop' } })
    await host.run('backup', {}, { mounts: ['shop_data:/data'] })
    assert.deepEqual(await host.removes('down -p shop -v'), [
      `shop_data.stage-${ID}`,
      `shop_data.standby-${ID}`,
    ])
    assert.deepEqual((await host.succeed('down -p shop -v')).match(/\w+ volume shop[^:]+/g), [
      `kept volume shop_data.superseded-${ID}`,
      'kept volume shop_data',
    ])
  })

  test('-v ends a helper that copies a volume, unless another container keeps that volume', async (t) => {
    const host = createStockedHost(t)
    const [labels, standby] = [{ [PROJECT_LABEL]: 'shop' }, `shop_data.standby-${ID}`]
    await createCopyVolume(host.docker, standby, labels)
    await host.run('reader', { [LABEL.helper]: 'copy' }, { mounts: [`${standby}:/copy`] })
    await host.docker.createVolume('shop_used', { labels })
    await host.run('sender', { [LABEL.helper]: 'copy' }, { mounts: ['shop_used:/data'] })
    await host.run('backup', {}, { mounts: ['shop_used:/data'] })
    assert.deepEqual(await host.removes('down -p shop -v'), ['reader', standby])
  })

  test('-v keeps the standby copy of an external volume', async (t) => {
    const host = await stockShops(t)
    await createCopyVolume(host.docker, `archive.standby-${ID}`, { [PROJECT_LABEL]: 'shop' })
    assert.doesNotMatch(`${await host.removes('down -p shop -v')}`, /archive/)
  })

  test('removes one-off containers only as orphans, and their volumes only with -v', async (t) => {
    const host = createStockedHost(t)
    const Volumes = { '/data': {} }
    for (const key of ['shop/web', 'shop/db', 'shop2/web']) await host.oneOff(key, { Volumes })
    await host.oneOff('shop/job', { isStopped: true })
    assert.deepEqual(await host.removes('down -p shop -v'), [])
    assert.deepEqual(await host.removes('down -p shop --remove-orphans web'), [
      'shop-job-run',
      'shop-web-run',
    ])
    assert.deepEqual(await host.removes('down -p shop --remove-orphans -v'), [
      'shop-db-run',
      'shop-db-run:/data',
    ])
    assert.deepEqual(host.killed, [])
  })

  test('deletes only the images that --rmi selects, and no other name of theirs', async (t) => {
    const host = await stockShops(t)
    const deleted: string[] = []
    Object.assign(host.docker, {
      inspectImage: async (name: string) => ({ RepoTags: [name, 'mine:1'] }),
      removeImage: async (name: string) => void deleted.push(name),
    })
    const deletedBy = (line: string) => host.succeed(line).then(() => deleted.splice(0).sort())
    assert.deepEqual(await deletedBy('down -v'), [])
    assert.deepEqual(await deletedBy('down --rmi local'), ['shop-web'])
    assert.deepEqual(await deletedBy('down --rmi all db'), ['postgres'])
    host.docker.removeImage = () => Promise.reject(new DockerError('conflict', 'in use'))
    assert.match(await host.succeed('down --rmi local'), /kept image shop-web/)
    host.docker.removeImage = () => Promise.reject(new Error('disk failure'))
    await host.refuses('down --rmi local', /disk failure/)
  })

  test('leaves the ports of other services and projects open', async (t) => {
    const host = await stockShops(t)
    Object.assign(host.docker, { info: async () => ({}) })
    for (const service of ['shop/web', 'shop/db', 'shop2/remote']) {
      const run = { target: 80, protocol: 'tcp', count: 1 } as const
      const forwarder = { service, run, link: '240.77.0.1', router: '240.78.0.2', revision: 1 }
      await host.run(`ports of ${service}`, forwarderContainer(forwarder, 'node').Labels)
    }
    assert.deepEqual(await host.removes('down web'), ['ports of shop/web', 'shop-web-1'])
  })

  test('removes the router only with the last project of a host without a node', async (t) => {
    const host = createStockedHost(t)
    await host.run('router', { [LABEL.helper]: 'router' })
    assert.deepEqual(await host.removes('down -p typo'), [])
    const listNetworks = t.mock.method(host.docker, 'listNetworks')
    const downWithNetwork = (project: string) => {
      listNetworks.mock.mockImplementationOnce(async () => [{ Name: 'front' } as never])
      return host.removes(`down -p ${project}`)
    }
    const node = await host.startNode()
    assert.deepEqual(await downWithNetwork('shop'), [])
    await host.docker.removeContainer(node, { force: true })
    await host.replica('shop2/web/1')
    assert.deepEqual(await downWithNetwork('shop'), [])
    assert.deepEqual(await downWithNetwork('shop2'), ['router', 'shop2-web-1'])
  })
})

describe('down on a host with a node', () => {
  test('asks for the named services only, and for nothing if none of them exists', async (t) => {
    const host = await stockShops(t)
    await host.startNode({}, true)
    for (const line of [
      'down -p shop cache',
      'down -p blog web',
      'down db',
      'compose down',
      'down',
      'compose down',
    ])
      await host.succeed(line)
    assert.deepEqual(
      host.posts,
      ['?only=db', '?only=web', '', ''].map((query) => `/v1/projects/shop/down${query}`),
    )
    assert.deepEqual(host.killed, [])
  })

  test('deletes no volume while a service has not stopped', async (t) => {
    const host = await stockShops(t)
    await host.startNode()
    host.answers['/v1/projects/shop/down'] = { services: [serviceView('shop/db')] }
    await host.refuses('down -v', /db has not stopped/)
    await host.refuses('down -v db', /db has not stopped/)
    assert.deepEqual(await host.removes('down web'), ['shop-web-1'])
  })

  test('-t 0 kills only what it removes', async (t) => {
    const host = await stockShops(t)
    await host.startNode()
    await host.succeed('down -t 0 web')
    assert.deepEqual(host.killed, ['shop-web-1'])
    await host.succeed('down -t 0')
    assert.deepEqual(host.killed.toSorted(), SHOP_CONTAINERS)
  })

  test('has the cluster forget only the volumes that it deletes', async (t) => {
    const host = await stockShops(t)
    await host.startNode()
    host.placement['volumes'] = [
      { name: 'shop_data', project: 'shop', service: 'db' },
      { name: 'shop_old', project: 'shop', service: 'db' },
      { name: 'of-db', project: 'shop', service: 'db', number: 1 },
      { name: 'archive', project: 'shop', service: 'web' },
      { name: 'of-shop2', project: 'shop2', service: 'db', number: 1 },
    ]
    const forgottenBy = async (line: string) => {
      await host.succeed(line)
      return host.posts
        .splice(0)
        .find((post) => post.includes('forget'))
        ?.match(/(?<="name":")[^"]+/g)
    }
    assert.equal(await forgottenBy('down -p shop'), undefined)
    assert.equal(await forgottenBy('down -v web'), undefined)
    assert.deepEqual(await forgottenBy('down -v'), ['shop_data', 'of-db'])
    assert.deepEqual(await forgottenBy('down -p shop -v'), ['shop_data', 'shop_old', 'of-db'])
  })

  test('does not wait for the node to remove an empty network that the engine miscounts', async (t) => {
    const host = createStockedHost(t)
    await host.startNode()
    let polls = 0
    Object.assign(host.docker, {
      listNetworks: async () => (++polls > 50 ? assert.fail('still waits') : [{ Name: 'front' }]),
      inspectNetwork: async () => ({ Containers: {} }),
      removeNetwork: () => Promise.reject(new DockerError('conflict', 'it has active endpoints')),
    })
    assert.match(await host.succeed('down -p shop'), /network front stays: it is empty/)
  })

  test('keeps a node that the user has started', async (t) => {
    const host = createStockedHost(t)
    await host.startNode()
    assert.equal(await host.succeed('down -p shop'), '')
    assert.deepEqual(host.containers(), ['serfnode-host'])
  })

  const uses: Record<string, (host: ReturnType<typeof createStockedHost>) => unknown> = {
    'a service': ({ answers }) =>
      Object.assign(answers, { '/v1/projects': { services: [serviceView('shop2/web')] } }),
    'a stopped replica': (host) => host.replica('shop2/web/1', { isStopped: true }),
    'a one-off container': (host) => host.oneOff('shop2/web'),
    'a peer that is away': ({ placement }) =>
      Object.assign(placement, { hosts: [hostView('h1'), hostView('h2', { state: 'gone' })] }),
    'a shared value': ({ answers }) => Object.assign(answers, { '/v1/kv': { items: [{}] } }),
    'a setting': ({ answers, placement }) => {
      placement['hosts'] = [hostView('h1', { capabilities: capabilitiesOf('current') })]
      answers['/v1/settings'] = { settings: { [HOST_SETTING_NAMES[0]!]: 'on' } }
    },
  }
  for (const [use, add] of Object.entries(uses)) {
    test(`keeps the node that up has started while it has ${use}`, async (t) => {
      const host = createStockedHost(t)
      await host.startNode({ [LABEL.byUp]: '1' })
      await add(host)
      assert.doesNotMatch(await host.succeed('down -p shop'), /removed/)
      assert.equal((await host.observe('serfnode-host')).status, 'running')
    })
  }

  test('removes that node once it has nothing, and leaves the data of services', async (t) => {
    const host = createStockedHost(t)
    await host.startNode({ [LABEL.byUp]: '1' })
    host.placement['hosts'] = [hostView('h1', { capabilities: capabilitiesOf('current') })]
    host.answers['/v1/settings'] = { settings: { missing_variables: 'refuse' } }
    await host.leftover('of-db', 'shop/db/1')
    assert.match(await host.succeed('down -p shop'), /removed serfnode-host/)
    assert.deepEqual(
      [...host.containers(), ...host.volumes()],
      [host.anonymous('of-db'), 'of-db-marker'],
    )
  })
})
