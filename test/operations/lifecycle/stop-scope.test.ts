import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { createHostClient } from '../../../src/connect/api/host-client.ts'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { removeServices } from '../../../src/operations/down/remove-services.ts'
import {
  selectComposeTargets,
  selectNamedTargets,
} from '../../../src/operations/lifecycle/select-targets.ts'
import { removeExitedOneOffs } from '../../../src/operations/up/orphans.ts'
import { disownAnonymousVolumes, observeRenewal } from '../../../src/operations/up/renew-volumes.ts'
import { serviceView } from '../../cli/stocked-host.ts'
import { SHOP_CONTAINERS, stockShops } from '../shop-and-shop2.ts'

describe('stop and rm', () => {
  const stops = {
    'stop shop': SHOP_CONTAINERS,
    'stop web': ['shop-web-1'],
    'stop web.1': ['shop-web-1'],
    'stop cache': ['shop2-cache-1'],
    'stop shop2/web': ['shop2-web-1'],
    'stop shop2-web-1': ['shop2-web-1'],
    'compose stop': ['shop-db-1', 'shop-web-1'],
    'compose stop web': ['shop-web-1'],
    'compose -p shop2 stop web': ['shop2-web-1'],
  }
  for (const [line, stopped] of Object.entries(stops)) {
    test(`"${line}" stops only ${stopped.join(', ')}`, async (t) => {
      const host = await stockShops(t)
      assert.deepEqual(await host.stops(line), stopped)
      assert.deepEqual(host.killed, [])
    })
  }

  test('stop nothing for a name that is unknown or ambiguous', async (t) => {
    const host = await stockShops(t)
    await host.replica('blog/cache/1')
    const stopped = await host.stoppedBy(async () => {
      await host.refuses('stop db web.2', /no node web.2/)
      await host.refuses('stop cache', /several projects/)
      await host.refuses('compose -p shop stop web cache', /no service cache/)
    })
    assert.deepEqual(stopped, [])
  })

  test('select a service that is not in the file only on request', async (t) => {
    const host = await stockShops(t)
    const { targets } = await selectComposeTargets(
      'kill',
      { services: [], withOrphans: () => true },
      {},
      host.context(),
    )
    assert.deepEqual(
      targets.map(({ container }) => container),
      SHOP_CONTAINERS,
    )
  })

  test("select the folder's project only if nothing is named", async (t) => {
    const { context } = await stockShops(t)
    const select = async (...names: string[]) =>
      (await selectNamedTargets(names, {}, context())).targets.map(({ container }) => container)
    assert.deepEqual(await select(), SHOP_CONTAINERS)
    assert.deepEqual(await select('web'), ['shop-web-1'])
  })

  test('remove only a stopped replica, after consent, and not its volume', async (t) => {
    const host = await stockShops(t)
    await host.replica('shop/db/2', { isStopped: true, Volumes: { '/data': {} } })
    assert.deepEqual(await host.removedBy(() => host.command('compose rm', 'n\n')), [])
    assert.deepEqual(await host.removes('compose rm -f'), ['shop-db-2'])
    assert.deepEqual(await host.removes('compose rm -f -s db'), ['shop-db-1'])
    assert.deepEqual(await host.stops('compose stop db'), [])
  })
})

describe('up', () => {
  const connect = async (t: TestContext) => {
    const host = await stockShops(t)
    const context = host.context()
    const client = createHostClient(host.docker, await host.startNode(), context.signal)
    const deps = { host: client, context, progress: createProgress(context.err) }
    return { ...host, deps }
  }

  test('--remove-orphans spares the one-offs of other projects, and those that run', async (t) => {
    const host = await connect(t)
    await host.oneOff('shop/web')
    for (const key of ['shop/db', 'shop2/db'])
      await host.oneOff(key, { isStopped: true, Volumes: { '/data': {} } })
    const remove = () => removeExitedOneOffs('shop', host.deps.host)
    assert.deepEqual(await host.removedBy(remove), ['shop-db-run'])
  })

  test('leaves it to the node to stop a removed service, and waits for that one only', async (t) => {
    const { deps, stoppedBy } = await connect(t)
    deps.host.follow = async function* () {
      for (const keys of [['shop/old', 'shop/web'], ['shop/web']])
        yield { services: keys.map(serviceView), over: false } as never
      assert.fail('it waits for web')
    }
    assert.deepEqual(await stoppedBy(() => removeServices('shop', ['old'], deps)), [])
  })

  test('-V disowns only the anonymous volumes of its services, and deletes no data', async (t) => {
    const host = await connect(t)
    for (const id of ['shop/db/3', 'shop/old/2', 'shop2/web/2'])
      await host.replica(id, { Volumes: { '/data': {} } })
    await host.replica('shop/web/2', {
      mounts: ['shop_uploads:/uploads'],
      Volumes: { '/serfnode': {} },
    })
    host.placement['volumes'] = [
      { name: 'of-db', project: 'shop', service: 'db', number: 1 },
      { name: 'shop_data', project: 'shop', service: 'db' },
      { name: 'of-old', project: 'shop', service: 'old', number: 1 },
      { name: 'of-shop2', project: 'shop2', service: 'db', number: 1 },
    ]
    const up = {
      ...{ project: { name: 'shop' }, selected: ['db', 'web'], cluster: host.placement },
      options: { services: [], renewAnonVolumes: true },
    }
    const renewal = await observeRenewal(up as never, host.deps.host)
    const renew = () => disownAnonymousVolumes('shop', renewal, host.deps)
    assert.deepEqual(await host.removedBy(renew), ['of-db-marker'])
    assert.deepEqual(host.posts, [
      '/v1/projects/shop/down?only=db',
      '/v1/volumes/forget {"volumes":[{"name":"of-db"}]}',
    ])
  })
})
