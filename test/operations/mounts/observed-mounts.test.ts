// Whom `up` asks about mounts, and what it makes of containers and records.
import assert from 'node:assert/strict'
import { renameSync } from 'node:fs'
import { describe, type TestContext, test } from 'node:test'
import { listHeldMounts, withInherited } from '../../../src/operations/mounts/mount-sources.ts'
import { composeLabels } from '../take-over/compose-labels.ts'
import { MANAGED, openFolderCluster } from './folder-cluster.ts'

const DRY = { isDryRun: true }
const REFUSAL = /which has its data/

/** `db` runs on h2, with data in /mnt/data. */
const deployed = async (t: TestContext, volumes = ['/mnt/data:/data']) => {
  const site = await openFolderCluster(t)
  site.state.place = () => site.h2
  site.h2.put('/mnt/data/rows')
  await site.up(volumes)
  return site
}

describe('the cost of the comparison', () => {
  test('is no helper and no request for a service with volumes and paths of the system', async (t) => {
    const volumes = ['one:/a', '/run/app:/b']
    const { up, h1, h2, state } = await deployed(t, volumes)
    await up(volumes, DRY)
    assert.deepEqual([h1.helpers, h2.helpers, state.requests], [[], [], []])
  })

  test('is none on a host without a replica of the project', async (t) => {
    const { up, h2, cluster, state } = await openFolderCluster(t)
    await up(['one:/a'])
    cluster.replicas.push({ project: 'blog', service: 'db', host: 'h2' })
    h2.docker.listContainers = () => Promise.reject(new Error('asked'))
    assert.equal((await up(['one:/a'], DRY)).said, '')
    assert.deepEqual(state.requests, [])
  })

  test('is one helper for an absolute path on the only machine, which no earlier up needs', async (t) => {
    const { up, h1, cluster, state } = await openFolderCluster(t, { isOnHost: true })
    cluster.hosts.pop()
    state.reachable.pop()
    const count = async (db = {}) => {
      await up(['/mnt/data:/data'], { db })
      return h1.helpers.length
    }
    h1.put('/mnt/data/rows')
    assert.deepEqual([await count(), await count()], [0, 1])
    assert.equal(
      await count({ deploy: { placement: { constraints: ['node.hostname == h1'] } } }),
      2,
    )
    state.isLocalEngine = false
    assert.equal(await count(), 2)
  })
})

describe('the record of a service stands in for its container', () => {
  const removed = async (t: TestContext) => {
    const site = await deployed(t)
    await site.h2.docker.removeContainer('shop-db-1', { force: true })
    return site
  }

  test('after compose rm, at scale 0, and for a job', async (t) => {
    const { up, cluster } = await removed(t)
    const job = { 'x-serfnode': { schedule: '0 3 * * *' } }
    await assert.rejects(up(['/mnt/typo:/data'], { db: job }), REFUSAL)
    cluster.replicas[0]!.status = { removed: true }
    await assert.rejects(up(['/mnt/typo:/data']), REFUSAL)
    cluster.replicas = [{ project: 'shop', service: 'web', host: 'h1' }]
    await assert.rejects(up(['/mnt/typo:/data']), (error: Error) => {
      assert.equal(error.message.match(/has its data/g)?.length, 1)
      return true
    })
  })

  test('but not that of another project or service, and not for a copy', async (t) => {
    const { up, put, cluster, views } = await removed(t)
    cluster.replicas = []
    const db = views.get('db')!
    views.set('db', { ...db, project: 'blog' }).set('web', { ...db, name: 'web' })
    assert.deepEqual((await up(['/mnt/typo:/data'], DRY)).warnings, [])
    put('static/page')
    const mounts = [{ source: '/mnt/data', target: '/www', hosts: ['h2'], copy: 'a' }]
    views.set('db', { ...db, mounts })
    assert.deepEqual((await up([], DRY)).warnings, [])
  })

  test("and says nothing of the image's volumes, which it does not list", async (t) => {
    const { up, cluster } = await removed(t)
    cluster.replicas = []
    assert.deepEqual((await up(['/mnt/data:/data'], { ...DRY, imageVolumes: ['/x'] })).warnings, [])
  })

  test('only on the hosts where the service has none', async (t) => {
    const web = { image: 'app', volumes: ['one:/a'] }
    const { up, h1, h2, cluster, views, state } = await deployed(t)
    state.place = () => h1
    await up([], { services: { web }, only: ['web'] })
    h1.put('/mnt/other/rows')
    const mounts = [{ source: '/mnt/other', target: '/data', hosts: ['h1', 'h2'] }]
    views.set('db', { ...views.get('db'), mounts })
    cluster.replicas.push({ project: 'shop', service: 'db', host: 'h1', status: { removed: true } })
    h2.put('/mnt/data/more')
    const { warnings } = await up(['/mnt/data:/data'], { ...DRY, services: { web } })
    assert.match(
      `${warnings}`,
      /^db gets \/mnt\/data at \/data, in place of \/mnt\/other on h1;[^,]*$/,
    )
  })
})

describe('containers', () => {
  test('of two services with one target are each compared with their own mounts', async (t) => {
    const { up, put } = await openFolderCluster(t)
    for (const name of ['a', 'b']) put(`${name}/rows`)
    const services = { web: { image: 'app', volumes: ['./b:/data'] } }
    await up(['./a:/data'], { services })
    assert.deepEqual((await up(['./a:/data'], { services })).warnings, [])
    const { warnings, outdated, said } = await up(['one:/data'], {
      allowNewVolumes: true,
      services: { web: { image: 'app' } },
    })
    assert.deepEqual([warnings.length, outdated], [2, []])
    assert.equal(new Set(said.match(/compose.yaml:\d+:\d+/g)).size, 2)
  })

  test('that a user has started from an image of the project do not count', async (t) => {
    const { up, h1 } = await openFolderCluster(t)
    const Labels = { 'com.docker.compose.project': 'shop', 'com.docker.compose.service': 'db' }
    await h1.start('mine', { Image: 'app', Labels, HostConfig: { Binds: ['/mnt/x:/data'] } })
    assert.deepEqual((await up([])).warnings, [])
  })

  test('that vanish or end during the check, or lack the mount point, are not replaced', async (t) => {
    const { up, h2 } = await deployed(t)
    renameSync(h2.at('/mnt/data'), h2.at('/mnt/old'))
    h2.put('/mnt/data/rows')
    const { inspectContainer } = h2.docker
    h2.docker.inspectContainer = async (id) => {
      const found = await inspectContainer(id)
      return { ...found, State: { ...found.State, Pid: 1 } }
    }
    assert.deepEqual((await up(['/mnt/data:/data'], DRY)).outdated, [])
    h2.docker.inspectContainer = () => inspectContainer('gone')
    assert.equal((await up(['/mnt/data:/data'], DRY)).said, '')
  })

  test("of Compose that are stopped tell where a project's folder is", async (t) => {
    const { up, h1 } = await openFolderCluster(t)
    h1.put('/old/data/rows')
    const HostConfig = { Binds: ['/old/data:/data'] }
    await h1.start('db', { Image: 'app', Labels: composeLabels('shop/db/1'), HostConfig })
    await h1.docker.stopContainer('db', { timeoutS: 1 })
    assert.deepEqual((await up(['./data:/data'], DRY)).spec.host.Binds, ['/old/data:/data'])
  })

  test('keep a folder that has a config in it, whether read-only or not', async (t) => {
    const options = { ...DRY, files: ['/data/app.conf'] }
    await assert.rejects(
      (await deployed(t, ['/mnt/data:/data:ro'])).up(['/mnt/typo:/data:ro'], options),
      REFUSAL,
    )
    assert.equal((await (await deployed(t)).up([], options)).warnings.length, 1)
    const elsewhere = { ...DRY, files: ['/etc/app.conf'] }
    assert.equal(
      (await (await deployed(t, ['/mnt/data:/data:ro'])).up([], elsewhere)).warnings.length,
      1,
    )
  })
})

describe('the refusal', () => {
  test('is for a command in a container too, whose socket is local but whose files are not', async (t) => {
    const { up, state } = await deployed(t)
    state.isLocalEngine = true
    await assert.rejects(up(['/mnt/typo:/data']), REFUSAL)
  })

  test('is the same on a laptop and on a server with a checkout', async (t) => {
    const { up, h1, state, directory } = await deployed(t)
    h1.put(`${directory}/compose.yaml`)
    await assert.rejects(up(['/mnt/typo:/data']), REFUSAL)
    state.isLocalEngine = true
    await assert.rejects(up(['/mnt/typo:/data']), REFUSAL)
  })

  test("is not for a path of the system, or for another service's existing folder", async (t) => {
    const { up, put } = await deployed(t)
    assert.equal((await up(['/run/app:/data'], DRY)).warnings.length, 1)
    put('shared/rows')
    const services = { web: { image: 'app', volumes: ['./shared:/data'] } }
    await up([], { services, only: ['web'] })
    assert.match(
      `${(await up(['./shared:/data'], { services })).warnings}`,
      new RegExp(`gets ${MANAGED}/shared`),
    )
  })

  test('is a warning in a dry run without a node, which can run no helper', async (t) => {
    const { up, h1, cluster } = await openFolderCluster(t)
    const HostConfig = { Binds: ['/old/data:/data'] }
    await h1.start('db', { Image: 'app', Labels: composeLabels('shop/db/1'), HostConfig })
    cluster.hosts = []
    const { warnings } = await up(['./new:/data'], { ...DRY, isTakeOver: true })
    assert.deepEqual([warnings.length, h1.helpers], [1, []])
  })

  test('gives way to Ctrl-C', async (t) => {
    const { up, h2, state } = await deployed(t)
    h2.state.failure = /^node/
    state.stop.abort(new Error('interrupted'))
    await assert.rejects(up([]), /interrupted/)
    assert.equal(state.said, '')
  })
})

describe('the mounts of a container', () => {
  const [A, B] = ['a', 'b'].map((digit) => digit.repeat(64)) as [string, string]
  const held = listHeldMounts({
    HostConfig: {
      Mounts: [
        { Type: 'volume', Target: '/a' },
        { Type: 'volume', Source: B, Target: '/b/' },
        { Type: 'volume', Source: 'named', Target: '/c' },
        { Type: 'image', Source: 'sha256:1', Target: '/d' },
        { Type: 'volume', Source: 'api', Target: '/serfnode' },
      ],
      Tmpfs: { '/e': '' },
    },
    Config: { Volumes: { '/b': {}, '/borrowed': {} } },
    Mounts: [
      { Name: 'of-another', Destination: '/borrowed' },
      { Name: B, Destination: '/b' },
      { Name: A, Destination: '/a' },
    ],
  } as never)

  test('have each target once, without what it borrows or shares with its node', () => {
    assert.deepEqual(
      held.map(
        ({ target, type, name, byImage }) => `${target} ${type} ${name.slice(0, 5)} ${byImage}`,
      ),
      [
        '/a volume aaaaa false',
        '/b volume bbbbb true',
        '/c volume named false',
        '/d files sha25 false',
        '/e tmpfs  false',
      ],
    )
  })

  test('pass an anonymous volume on only at its own target', () => {
    const next = [{ target: '/other', type: 'volume' as const, name: '' }]
    assert.deepEqual(
      withInherited(next, held).map(({ target }) => target),
      ['/b', '/other'],
    )
  })
})
