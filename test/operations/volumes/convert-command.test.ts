import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { observeStaleVolumes } from '../../../src/operations/up/guards/volumes.ts'
import { openVolumeCluster } from '../../../src/operations/volumes/host-access.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { serfnode } from '../../cli/harness.ts'
import { createStockedCluster } from '../../cli/stocked-cluster.ts'
import { withData } from '../../policies/custody/simulated-custody.ts'

const composeFile = (mounts: string, rest = '') =>
  `name: shop\nservices: {db: {image: app, env_file: absent.env, volumes: [${mounts}]}}\n${rest}`
const [PLAN, COPY] = ['h1 /v1/volumes/convert?', 'h1 /v1/volumes/convert']
const CANCEL = 'h1 /v1/volumes/cancel-conversion'

const openShop = async (t: TestContext, file = composeFile('./data:/data')) => {
  const cluster = await createStockedCluster(t, file)
  const { h1, view, routes, helpers } = cluster
  const folder = { kind: 'folder', fingerprint: 'same', parts: [] as string[] }
  helpers.run = ({ Config }) => {
    const [, , script = '', , , ...parts] = Config.Entrypoint as string[]
    if (script.includes('sha256sum')) return folder.fingerprint
    folder.parts = parts
    return folder.kind
  }
  const conversion = (changes: object = {}) => ({
    id: 'earlier',
    project: 'shop',
    source: join(h1.context().cwd, 'data'),
    path: './data',
    volume: 'shop_data',
    key: 'data',
    host: 'h1',
    mounts: [{ service: 'db', target: '/data', subpath: '' }],
    phase: 'done',
    switched: [],
    fingerprint: 'same',
    ...changes,
  })
  const record = (conversions: object[], handovers: object[] = []): void => {
    view['custody'] = { conversions, handovers }
  }
  routes['/v1/volumes/convert'] = (request) => {
    if (!request.dry_run) record([], [{ id: request.id, installed: true }])
    return conversion(request)
  }
  const converted = async (changes: object = {}): Promise<void> => {
    record([conversion(changes)])
    await h1.docker.createVolume('shop_data', { labels: { [LABEL.handover]: 'earlier' } })
  }
  return { ...h1, ...cluster, folder, conversion, record, converted }
}

describe('volume convert', () => {
  test('copies only with consent, and prints the change to the file', async (t) => {
    const { refuses, succeed, posts } = await openShop(t)
    await refuses('volume convert', /missing|name a mounted folder/)
    await refuses('volume convert ./data', /will be copied to the volume shop_data, and db stopped/)
    assert.deepEqual(posts, [PLAN])
    assert.match(
      await succeed('volume convert ./data --yes'),
      /is in the volume shop_data.*\ncompose.yaml:2: replace .*\n {2}data:\/data\n.*db will stay stopped until you change that and run: serfnode up\n/s,
    )
    assert.deepEqual(posts, [PLAN, PLAN, COPY])
  })

  test('refuses an empty path, which would be the whole project', async (t) => {
    const { refuses } = await openShop(t)
    await refuses('volume convert  --yes', /name a mounted folder/)
  })

  test('keeps the image from filling the volume of an empty folder', async (t) => {
    const { succeed, folder } = await openShop(t)
    folder.kind = 'empty'
    assert.match(await succeed('volume convert ./data --yes'), /data:\/data:nocopy/)
  })

  test('copies nothing that is no folder', async (t) => {
    const { refuses, folder, posts } = await openShop(t)
    const kinds = { file: /is a file/, special: /is a socket/, linked: /symbolic link/ }
    for (const [kind, reason] of Object.entries(kinds)) {
      folder.kind = kind
      await refuses('volume convert ./data --yes', reason)
    }
    assert.ok(!posts.includes(COPY))
  })

  test('needs an engine with subpaths only for a part that is mounted by itself', async (t) => {
    const shop = await openShop(t, composeFile('./data:/data, ./data/img:/img'))
    const plain = await openShop(t)
    const { version } = shop.docker
    for (const { docker } of [shop, plain])
      docker.version = async () => ({ ...(await version()), ApiVersion: '1.41' })
    await plain.succeed('volume convert ./data --yes')
    await shop.refuses(
      'volume convert ./data --yes',
      /has the part img, which is mounted by itself/,
    )
    assert.deepEqual(shop.folder.parts, ['img'])
    shop.docker.version = version
    await shop.succeed('volume convert ./data --yes')
  })

  test('does not copy a converted folder again, and names only what is left to do', async (t) => {
    const { succeed, converted, posts } = await openShop(t)
    await converted({ key: 'files' })
    assert.match(await succeed('volume convert ./data'), /^the data of .*\n {2}files:\/data\n/s)
    const edited = await openShop(t, composeFile('data:/data', 'volumes: {data: {}}'))
    await edited.converted()
    assert.match(
      await edited.succeed('volume convert ./data'),
      /was\ndb .* until you run: serfnode/,
    )
    await edited.converted({ switched: ['db'] })
    assert.match(await edited.succeed('volume convert ./data'), /left as it was\n$/)
    assert.deepEqual([...posts, ...edited.posts], [])
  })

  const OTHERS: Record<string, [object, string]> = {
    'has failed': [{ phase: 'failed' }, ''],
    'is of another project': [{ project: 'blog' }, ''],
    'is of another folder': [{ source: '/srv/other', path: './other' }, ''],
    'has another name': [{}, ' files'],
  }
  for (const [what, [changes, name]] of Object.entries(OTHERS))
    test(`copies the folder if the earlier conversion ${what}`, async (t) => {
      const { succeed, converted, posts } = await openShop(t)
      await converted(changes)
      await succeed(`volume convert ./data${name} --yes`)
      assert.deepEqual(posts, [PLAN, COPY])
    })

  test('prefers a conversion that has succeeded to one that has failed', async (t) => {
    const { succeed, converted, record, conversion, posts } = await openShop(t)
    await converted()
    const both = [conversion({ phase: 'failed', key: 'old' }), conversion()]
    for (const order of [both, both.toReversed()]) {
      record(order)
      await succeed('volume convert ./data')
    }
    assert.deepEqual(posts, [])
  })

  test('copies a folder again that has changed since', async (t) => {
    const { succeed, converted, folder, posts } = await openShop(t)
    await converted()
    folder.fingerprint = 'other'
    assert.match(await succeed('volume convert ./data --yes'), /has changed since it was copied/)
    assert.deepEqual(posts, [PLAN, COPY])
  })

  test('follows its own conversion to the end, and fails with its error', async (t) => {
    const { refuses, routes, view, conversion } = await openShop(t)
    const others = {
      conversions: [conversion({ project: 'blog', error: 'not ours' })],
      handovers: [{ id: 'earlier', installed: true }],
    }
    for (const list of ['conversions', 'handovers'] as const) {
      routes['/v1/volumes/convert'] = (request) => {
        const own = conversion({ id: request.id, error: `no space for ${list}` })
        if (!request.dry_run) view['custody'] = { ...others, [list]: [...others[list], own] }
        return own
      }
      await refuses('volume convert ./data --yes', RegExp(`convert ./data: no space for ${list}`))
    }
  })

  test('waits for the volume to be installed after the host has answered', async (t) => {
    const { refuses, routes, view, conversion, record } = await openShop(t)
    routes['/v1/volumes/convert'] = ({ id, dry_run }) => {
      let reads = 0
      if (!dry_run)
        routes['/v1/hosts'] = () => {
          record([], [{ id, installed: false, error: ++reads > 5 ? 'no space' : undefined }])
          return { self: 'h1', ...view }
        }
      return conversion()
    }
    await refuses('volume convert ./data --yes', /convert .\/data: no space/)
  })

  test('shows each phase', async (t) => {
    const { context, routes, view, conversion, record } = await openShop(t)
    const phases = [
      { phase: 'copying' },
      { phase: 'copying', copied_bytes: 1, total_bytes: 2 },
      { phase: 'copying', copied_bytes: 2, total_bytes: 2 },
      { phase: 'stopping' },
      { phase: 'committing' },
    ]
    routes['/v1/volumes/convert'] = ({ id, dry_run }, closed) => {
      if (dry_run) return conversion()
      routes['/v1/hosts'] = () => {
        const next = phases.shift()
        record(next ? [conversion({ id, ...next })] : [], [{ id, installed: !next }])
        return { self: 'h1', ...view }
      }
      return untilAborted(closed)
    }
    const { cwd, docker } = context()
    const { stderr } = await serfnode('volume convert ./data --yes'.split(' '), { cwd, docker })
    assert.match(stderr, /measuring\n.*copied 1.* of 2.*\n.*for jobs.*\n.*stopping.*\n.*naming/)
  })
})

describe('volume convert --cancel', () => {
  test('asks only if a service has written to the volume', async (t) => {
    const { succeed, refuses, converted, posts } = await openShop(t)
    await converted({ switched: ['db'] })
    await refuses('volume convert ./data --cancel', /lacks all that was written to shop_data/)
    assert.deepEqual(posts, [])
    await succeed('volume convert ./data --cancel --yes')
    for (const changes of [{}, { phase: 'failed', switched: ['db'] }]) {
      await converted(changes)
      await succeed('volume convert ./data --cancel')
    }
    assert.deepEqual(posts, [CANCEL, CANCEL, CANCEL])
  })

  test('leaves a conversion of another name alone', async (t) => {
    const { refuses, converted, posts } = await openShop(t)
    await converted()
    await refuses('volume convert ./data files --cancel', /has not been converted/)
    assert.deepEqual(posts, [])
  })
})

describe('the first up with a converted volume', () => {
  const openUp = async (t: TestContext) => {
    const shop = await openShop(t)
    const check = async (volume = 'shop_data') => {
      const { local: host, placement: cluster } = await openVolumeCluster(shop.context())
      const connection = { host, cluster } as Parameters<typeof observeStaleVolumes>[1]
      const [stale] = await observeStaleVolumes({ db: withData([volume]) }, connection)
      if (stale) throw new Error(stale.reason)
    }
    return { ...shop, check }
  }

  test('is refused if the folder has changed since, unless it does not mount the volume', async (t) => {
    const { converted, check, folder } = await openUp(t)
    await converted()
    await check()
    folder.fingerprint = 'other'
    await assert.rejects(check(), /\.\/data on h1 has changed/)
    await check('shop_logs')
    for (const changes of [{ switched: ['db'] }, { host: 'removed' }]) {
      await converted(changes)
      await check()
    }
  })

  test('goes on if the folder has been deleted', async (t) => {
    const { converted, check, docker } = await openUp(t)
    await converted()
    const error = new DockerError('conflict', 'bind source path does not exist')
    docker.createContainer = () => Promise.reject(error)
    await check()
  })

  test('is refused if the volume is gone or a substitute, unless it has moved', async (t) => {
    const { record, conversion, check, docker, view } = await openUp(t)
    record([conversion()])
    view['volumes'] = [
      { name: 'shop_data', host: 'h1' },
      { name: 'shop_logs', host: 'h2' },
    ]
    await assert.rejects(check(), /shop_data is gone from h1/)
    await docker.createVolume('shop_data')
    await assert.rejects(check(), /shop_data is gone from h1/)
    view['volumes'] = [{ name: 'shop_data', host: 'h2' }]
    await check()
  })
})
