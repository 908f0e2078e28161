import assert from 'node:assert/strict'
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { MANAGED, openFolderCluster } from './folder-cluster.ts'
import { makeFolder, put } from './folder-host.ts'

const DRY = { isDryRun: true }
const placed = (replicas: number) => ({
  deploy: { replicas, placement: { constraints: ['node.labels.disk == ssd'] } },
})

describe('the mounts of a service', () => {
  test('are one for each host only if the file spreads its replicas', async (t) => {
    const { up } = await openFolderCluster(t)
    const cases = [
      { deploy: { mode: 'global' } },
      placed(2),
      placed(1),
      { deploy: { replicas: 2 } },
    ]
    const found = []
    for (const db of cases)
      found.push((await up(['/run/a:/a'], { ...DRY, db })).plans[0]?.mount.isPerHost)
    assert.deepEqual(found, [true, true, false, false])
  })

  test('leave a missing path alone if the file forbids creating it', async (t) => {
    const { up } = await openFolderCluster(t)
    const copyFor = async (bind: object) => {
      const volume = { type: 'bind', source: './absent', target: '/a', read_only: true, bind }
      return (await up([volume], DRY)).spec.paths?.[0]?.copy !== undefined
    }
    assert.deepEqual(
      [await copyFor({ create_host_path: false }), await copyFor({ create_host_path: true })],
      [false, true],
    )
  })

  test('that is not deployed, or that compose run replaces, are not sent', async (t) => {
    const { up, put, h1 } = await openFolderCluster(t)
    put('data/rows')
    const services = { web: { image: 'app', volumes: ['./data:/data'] } }
    await up([], { services, only: ['db'] })
    for (const bind of ['/mnt/other:/data', `${h1.at('')}:/other`]) {
      const override = (spec: ServiceSpec) => ({
        ...spec,
        host: { Binds: [bind, spec.host.Binds![0]!.replace(':/data', ':/elsewhere')] },
      })
      assert.deepEqual((await up(['./data:/data'], { ...DRY, override })).plans, [])
    }
    assert.ok(!existsSync(h1.at(MANAGED)))
  })

  test("do not follow another project's folder of the same name", async (t) => {
    const { up, h2, views } = await openFolderCluster(t)
    h2.put('/blog/data/rows')
    const mounts = [{ source: '/blog/data', path: './data', target: '/data', hosts: ['h2'] }]
    views.set('blog', { project: 'blog', name: 'db', mounts })
    assert.deepEqual((await up(['./data:/data'], DRY)).spec.host.Binds, [`${MANAGED}/data:/data`])
  })

  test('are checked on the only machine too, if they are relative', async (t) => {
    const { up, put, cluster, state } = await openFolderCluster(t, { isOnHost: true })
    cluster.hosts.pop()
    state.reachable.pop()
    put('static/page')
    assert.ok((await up(['./static:/www:ro'], DRY)).spec.paths?.[0]?.copy)
  })

  test('are checked on the other host, also for a command on a host', async (t) => {
    const { up, h1 } = await openFolderCluster(t, { isOnHost: true })
    h1.put('/mnt/data/rows')
    assert.deepEqual((await up(['/mnt/data:/data'], DRY)).spec.paths?.[0]?.lacking, ['h2'])
  })

  test('cost one helper on each host, which hashes only project files and reads no notes', async (t) => {
    const { up, put, h1, directory } = await openFolderCluster(t)
    put('static/page')
    for (const path of [
      `${directory}/static/page`,
      '/mnt/data/rows',
      '/run/a/b',
      '/srv/serfnode/.notes/shop/a',
    ])
      h1.put(path)
    await up(['./static:/www:ro', '/mnt/data:/data', '/run/a:/a'], DRY)
    assert.deepEqual(h1.helpers, ['node -e probe hash:/paths/0 scan:/paths/1'])
  })
})

describe('messages', () => {
  test('about one path are printed once, and those about two paths both', async (t) => {
    const { up } = await openFolderCluster(t)
    const { said } = await up(['./a:/a:ro', './a:/again:ro', './b:/b:ro'], DRY)
    assert.deepEqual(said.match(/\.\/\w does not exist/g), [
      './a does not exist',
      './b does not exist',
    ])
  })

  test('show the size of a large path, and the check on a terminal', async (t) => {
    const { up, put, state } = await openFolderCluster(t)
    state.screen = { isTTY: true }
    put('static/film', 'x'.repeat(10_500_000))
    assert.match(
      (await up(['./static:/www:ro'])).said,
      /checking the mounted paths.*\(10 of 11 MB\)/s,
    )
  })

  test('name a link on a host whose target is copied, for each new copy', async (t) => {
    const { up, put: write, link, h1, state } = await openFolderCluster(t, { isOnHost: true })
    const outside = realpathSync(makeFolder(t))
    put(join(outside, 'page'), 'one')
    link('static', outside)
    write('other/page')
    await up(['./other:/other:ro'])
    h1.state.failure = /flock/
    await up(['./other:/other:ro', './static:/www:ro'])
    assert.match(state.said, /a link leads from \.\/static/)
  })

  test("name no link whose target stays here, because the server's own files are used", async (t) => {
    const { up, link, h1, h2, directory } = await openFolderCluster(t)
    const outside = makeFolder(t)
    put(join(outside, 'page'), 'laptop')
    link('static', outside)
    h2.put(`${directory}/static/page`, 'server')
    const { said, spec } = await up(['./static:/www:ro'])
    assert.doesNotMatch(said, /link/)
    const file = `serfnode-mount-${spec.paths![0]!.copy}/content/page`
    assert.deepEqual([h1.read(file), h2.read(file)], [undefined, 'server'])
  })
})

test('Ctrl-C is not reported as a failure of a host', async (t) => {
  for (const [volume, failure] of [
    ['./a:/a:ro', /flock/],
    ['./a:/a', /skip-old/],
    ['./a:/a:ro', /^node/],
  ] as const) {
    const { up, put, h1, state, directory } = await openFolderCluster(t)
    put('a/file')
    if (failure.test('node')) h1.put(`${directory}/a/file`)
    h1.state.failure = {
      test: (command: string) => {
        if (failure.test(command)) state.stop.abort(new Error('interrupted'))
        return state.stop.signal.aborted
      },
    } as RegExp
    await assert.rejects(up([volume]), /^Error: interrupted$/)
  }
})
