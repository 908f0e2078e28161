import assert from 'node:assert/strict'
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { describe, type TestContext, test } from 'node:test'
import { composeLabels } from '../take-over/compose-labels.ts'
import { MANAGED, openFolderCluster } from './folder-cluster.ts'

const DATA = `${MANAGED}/data`
const REFUSAL = /in place of \S+ on h\d, which has its data/

/** `db` runs on h2, with production's data in a folder that a laptop has filled. */
const deployed = async (t: TestContext) => {
  const site = await openFolderCluster(t)
  site.state.place = () => site.h2
  site.put('data/rows')
  await site.up(['./data:/data'])
  site.h2.put(`${DATA}/rows`)
  return site
}

describe('from a laptop', () => {
  test('an unchanged file has no warning, and replaces nothing', async (t) => {
    const { warnings, outdated } = await (await deployed(t)).up(['./data:/data/'])
    assert.deepEqual([warnings, outdated], [[], []])
  })

  test('a moved file is refused before anything is sent, with both folders and the way out', async (t) => {
    const { up, h2 } = await deployed(t)
    const both = `compose.yaml:1:\\d+: db would get the new folder ${MANAGED}/_parent/data at /data, in place of ${DATA} on h2`
    const advice = `mount it as ${DATA}:/data\n.*--allow-new-folders`
    await assert.rejects(
      up(['../data:/data'], { folder: 'deploy' }),
      new RegExp(`${both}.*${advice}`, 's'),
    )
    assert.ok(!existsSync(h2.at(`${MANAGED}/_parent`)))
    assert.deepEqual((await up([`${DATA}:/data`], { folder: 'deploy' })).warnings, [])
  })

  test('the flag turns the refusal into a warning, and the old folder keeps its data', async (t) => {
    const { up, h2 } = await deployed(t)
    const { warnings, said } = await up(['../data:/data'], {
      folder: 'deploy',
      allowNewFolders: true,
    })
    assert.deepEqual(warnings, [
      `db gets ${MANAGED}/_parent/data at /data, in place of ${DATA} on h2; no data is copied or deleted`,
    ])
    assert.match(said, /warning: .*db gets/)
    assert.equal(h2.read(`${DATA}/rows`), 'production')
  })

  for (const [change, volumes] of Object.entries({
    'a renamed folder': ['./rows:/data'],
    'an absolute path that no host has': ['/mnt/typo:/data'],
    'a new folder inside the mount': ['./data:/data', '/mnt/typo:/data/rows'],
  }))
    test(`${change} is refused`, async (t) => {
      await assert.rejects((await deployed(t)).up(volumes), REFUSAL)
    })

  test('a mount of the whole moved project never becomes the folder of all projects', async (t) => {
    const { up, put } = await openFolderCluster(t)
    put('rows')
    await up(['.:/app'])
    await assert.rejects(up(['..:/app'], { folder: 'deploy' }), /new folder \S+\/shop\/_parent at/)
  })

  test('a read-only path of the host is guarded too, and the advice keeps it read-only', async (t) => {
    const { up, h1 } = await openFolderCluster(t)
    h1.put('/mnt/media/film')
    await up(['/mnt/media:/media:ro'])
    await assert.rejects(up(['/mnt/typo:/media:ro']), /mount it as \/mnt\/media:\/media:ro\n/)
  })

  test('the refusal holds while the host is away, is stopped, or cannot be looked at', async (t) => {
    const { up, h1, h2, state } = await deployed(t)
    state.reachable = [h1]
    state.place = () => h1
    for (const source of ['./rows', '/mnt/typo'])
      await assert.rejects(up([`${source}:/data`]), REFUSAL)
    state.reachable = [h1, h2]
    h2.state.failure = /^node/
    await assert.rejects(up(['./rows:/data']), REFUSAL)
    assert.match(state.said, /cannot compare the mounted paths on h2: out of order/)
    h2.state.failure = undefined
    await h2.docker.stopContainer('shop-db-1', { timeoutS: 1 })
    await assert.rejects(up(['./rows:/data']), REFUSAL)
  })

  test('a one-off container and --no-recreate fill no new folder either', async (t) => {
    const { up } = await deployed(t)
    for (const options of [{ isOneOff: true }, { recreate: false }])
      await assert.rejects(up(['./rows:/data'], options), REFUSAL)
    assert.deepEqual((await up(['one:/data'], { isOneOff: true, isDryRun: true })).warnings, [])
    assert.deepEqual((await up(['one:/data'], { recreate: false, isDryRun: true })).warnings, [])
  })

  test('a folder that has content, on any host, is only a warning', async (t) => {
    for (const id of ['h1', 'h2'] as const) {
      const site = await deployed(t)
      site[id].put('/mnt/copy/rows')
      const { warnings } = await site.up(['/mnt/copy:/data'], { isDryRun: true })
      assert.match(`${warnings}`, /^db gets \/mnt\/copy at/)
    }
  })

  test("so is one with content for a global service, whose paths are each host's own", async (t) => {
    const { up, h2 } = await deployed(t)
    const db = { deploy: { mode: 'global' } }
    await assert.rejects(up(['/mnt/copy:/data'], { db }), REFUSAL)
    h2.put('/mnt/copy/rows')
    assert.equal((await up(['/mnt/copy:/data'], { db })).warnings.length, 1)
  })

  test('so is a new folder in place of an empty one', async (t) => {
    const { up, h2 } = await deployed(t)
    rmSync(h2.at(`${DATA}/rows`))
    assert.equal((await up(['./rows:/data'])).warnings.length, 1)
  })

  test('a folder that was moved away on the server is refused, and a deleted one is created', async (t) => {
    const { up, h2 } = await deployed(t)
    renameSync(h2.at(DATA), h2.at(`${DATA}.old`))
    await assert.rejects(up(['./data:/data']), /an empty .* in place of \S+\.old .*move it back/s)
    rmSync(h2.at(`${DATA}.old`), { recursive: true })
    const { warnings, outdated } = await up(['./data:/data'], { isDryRun: true })
    assert.match(`${warnings}`, /has been replaced since db started.* there now$/)
    assert.deepEqual(outdated, ['db'])
  })
})

describe('a path that was replaced on the server', () => {
  const restored = async (t: TestContext) => {
    const site = await deployed(t)
    renameSync(site.h2.at(DATA), site.h2.at(`${DATA}.old`))
    site.h2.put(`${DATA}/rows`, 'restored')
    return site
  }

  test('replaces the container once, and the warning says where the old folder is', async (t) => {
    const { up } = await restored(t)
    const { warnings, outdated } = await up(['./data:/data'])
    assert.match(`${outdated}: ${warnings}`, new RegExp(`^db: .*the old one is ${DATA}.old`))
    assert.deepEqual((await up(['./data:/data'])).outdated, [])
  })

  test('replaces no job, no stopped container, and none for a one-off or with --no-recreate', async (t) => {
    const { up, h2 } = await restored(t)
    const db = { 'x-serfnode': { schedule: '0 3 * * *' } }
    for (const options of [{ db }, { isOneOff: true }, { recreate: false }])
      assert.deepEqual((await up(['./data:/data'], { ...options, isDryRun: true })).outdated, [])
    await h2.docker.stopContainer('shop-db-1', { timeoutS: 1 })
    assert.deepEqual((await up(['./data:/data'])).outdated, [])
  })

  test('includes a link that was switched, but no path of the system', async (t) => {
    const { up, h1 } = await openFolderCluster(t, { isOnHost: true })
    const links = ['/opt/current', '/run/app']
    const point = (release: string) => {
      h1.put(`/opt/${release}/file`)
      mkdirSync(h1.at('/run'), { recursive: true })
      for (const link of links) {
        rmSync(h1.at(link), { force: true })
        symlinkSync(h1.at(`/opt/${release}`), h1.at(link))
      }
    }
    const deploy = () => up(links.map((link) => `${link}:${link}:ro`))
    point('a')
    await deploy()
    point('b')
    assert.match(`${(await deploy()).warnings}`, /^\/opt\/current on h1 [^,]+,[^,]+$/)
  })
})

describe('on the host', () => {
  test('a new folder in place of one with content is refused, and a copied project is a warning', async (t) => {
    const { up, put } = await openFolderCluster(t, { isOnHost: true })
    put('data/rows')
    await up(['./data:/data'])
    await assert.rejects(up(['./new:/data']), /would get the new folder/)
    put('copy/data/rows')
    const { said } = await up(['./data:/data'], { folder: 'copy' })
    assert.equal(said.match(/warning/g)?.length, 1, said)
  })

  const underCompose = async (t: TestContext, Binds: string[]) => {
    const site = await openFolderCluster(t, { isOnHost: true })
    site.h1.put('/old/data/rows')
    const Labels = composeLabels('shop/db/1')
    await site.h1.start('db', { Image: 'app', Labels, HostConfig: { Binds } })
    const takeOver = (volumes: string[], more = {}) =>
      site.up(volumes, { isTakeOver: true, isDryRun: true, ...more })
    return { ...site, takeOver }
  }

  test("a take-over keeps Compose's folder, and refuses any other for a writer", async (t) => {
    const { takeOver, put } = await underCompose(t, ['/old/data:/data:rw'])
    assert.deepEqual((await takeOver(['./data:/data'])).warnings, [])
    await assert.rejects(takeOver(['./rows:/data']), REFUSAL)
    put('data/rows')
    await assert.rejects(takeOver(['./data:/data']), REFUSAL)
  })

  test('a take-over refuses only an empty folder for a reader', async (t) => {
    const { takeOver, h1 } = await underCompose(t, ['/old/data:/data:ro'])
    await assert.rejects(takeOver(['/new:/data:ro']), REFUSAL)
    h1.put('/new/rows')
    assert.equal((await takeOver(['/new:/data:ro'])).warnings.length, 1)
  })

  test("Compose's secrets, named volumes and one-off containers are no change", async (t) => {
    const { takeOver, h1 } = await underCompose(t, [
      '/old/data/rows:/run/secrets/key:ro',
      'shop_one:/a:rw',
    ])
    const HostConfig = { Binds: ['/old/data:/a'] }
    for (const key of ['shop/db', 'shop/other/1'])
      await h1.start(key, { Image: 'app', Labels: composeLabels(key), HostConfig })
    assert.deepEqual((await takeOver(['one:/a'], { files: ['/run/secrets/key'] })).warnings, [])
    assert.match(`${(await takeOver(['one:/a'])).warnings}`, /no mount at \/run\/secrets\/key/)
  })
})
