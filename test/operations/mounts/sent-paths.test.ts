import assert from 'node:assert/strict'
import { chmodSync, existsSync, mkdirSync, realpathSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { readServiceFiles } from '../../../src/operations/project/service-files.ts'
import { closeManagedRoot } from '../../../src/runtime/migrations/close-managed-root.ts'
import { copyVolumeName } from '../../../src/runtime/mounts/stored-copies.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { loadProject } from '../../spec/compose/load-project.ts'
import { MANAGED, openFolderCluster } from './folder-cluster.ts'
import { createFolderHost, type FolderHost, makeFolder, put } from './folder-host.ts'

const ROOT = '/srv/serfnode'
const modeOfRoot = (host: FolderHost) => statSync(host.at(ROOT)).mode & 0o777
const readCopy = (host: FolderHost, { paths }: ServiceSpec, file: string) =>
  host.read(`${copyVolumeName(paths![0]!.copy!)}/content/${file}`)

describe('only root gets below /srv/serfnode', () => {
  test('after the first up, and after any up on a host where it was open', async (t) => {
    const { up, put, h1, h2 } = await openFolderCluster(t)
    put('.env')
    await up(['.:/app'])
    assert.deepEqual([modeOfRoot(h1), existsSync(h2.at(ROOT))], [0o700, false])
    chmodSync(h1.at(ROOT), 0o755)
    await up(['.:/app'], { isDryRun: true })
    assert.equal(modeOfRoot(h1), 0o755)
    await up(['.:/app'])
    assert.equal(modeOfRoot(h1), 0o700)
    await up(['.:/app'])
    assert.doesNotMatch(h1.helpers.join(), /chmod/)
  })

  test('after the start of a node, which creates no such folder, even on Podman', async (t) => {
    for (const isPodman of [false, true]) {
      const host = await createFolderHost(t, 'h1')
      host.state.isPodman = isPodman
      const close = () => closeManagedRoot(host.docker, new AbortController().signal)
      await close()
      assert.ok(!existsSync(host.at(ROOT)))
      host.put(`${MANAGED}/.env`)
      await close()
      assert.deepEqual([modeOfRoot(host), host.read(`${MANAGED}/.env`)], [0o700, 'production'])
    }
  })
})

describe('a link that leads out of the project', () => {
  test('is named before its target is sent, and only then', async (t) => {
    const outside = realpathSync(makeFolder(t))
    put(join(outside, 'keys/id'), 'secret')
    for (const volume of ['./out/keys:/a:ro', './out/keys:/a']) {
      const { up, link } = await openFolderCluster(t)
      link('out', outside)
      const named = `a link leads from ./out/keys out of the project, so the hosts get ${outside}/keys`
      assert.ok((await up([volume], { isDryRun: true })).said.includes(named))
      assert.match((await up([volume])).said, /a link leads.*sending/s)
      assert.doesNotMatch((await up([volume])).said, /link/)
    }
  })

  test('is not one within it, a path written with .., or the folder of the project itself', async (t) => {
    const { up, put, link } = await openFolderCluster(t)
    put('app/real/file')
    put('shared/file')
    link('app/alias', 'real')
    link('current', 'app')
    const volumes = ['./alias:/a:ro', '../shared:/b:ro', './absent:/c:ro', './real:/d:ro']
    assert.doesNotMatch((await up(volumes, { folder: 'current' })).said, /link/)
  })

  test('is looked for in each file of a config or secret', async (t) => {
    const folder = makeFolder(t)
    put(join(folder, 'keys/a'), 'a')
    const text = `{services: {db: {image: app, secrets: [keys, word]}}, secrets: {keys: {file: ./keys}, word: {environment: W}}}`
    const read: string[] = []
    const project = await loadProject(text, { folder })
    await readServiceFiles(
      project,
      'db',
      () => ({ W: 'w' }),
      (path) => read.push(path),
    )
    assert.deepEqual(read, [join(folder, 'keys/a')])
  })
})

describe('a data folder', () => {
  test('is filled once, on the host of its service, and not in a dry run', async (t) => {
    const { up, put, h1, h2, state } = await openFolderCluster(t)
    state.place = () => h2
    put('data/rows')
    await up(['./data:/data'], { isDryRun: true })
    assert.ok(!existsSync(h2.at(ROOT)))
    const { said, spec } = await up(['./data:/data'])
    assert.match(said, /filled \S+ on h2 from \.\/data/)
    assert.deepEqual(
      [h1, h2].map((it) => it.read(`${MANAGED}/data/rows`)),
      [undefined, 'development'],
    )
    assert.deepEqual(spec.paths, [
      {
        source: `${MANAGED}/data`,
        path: './data',
        is_data: true,
        has_content: true,
        hosts: ['h2'],
        home: 'h2',
        lacking: ['h1'],
      },
    ])
    h2.put(`${MANAGED}/data/rows`)
    assert.equal((await up(['./data:/data'])).said, '')
    put('data/rows', 'changed')
    assert.match((await up(['./data:/data'])).said, /^warning: [^\n]*were not sent[^\n]*\n$/)
    assert.equal(h2.read(`${MANAGED}/data/rows`), 'production')
  })

  test('is found by its note after down, also on Podman, and a damaged note stops up', async (t) => {
    for (const isPodman of [false, true]) {
      const { up, put, h1, h2, views } = await openFolderCluster(t)
      h1.state.isPodman = h2.state.isPodman = isPodman
      put('data/rows')
      h2.put('/home/other/data/rows')
      h2.put(`${ROOT}/.notes/shop/a.json`, '{"path":"./data","source":"/home/other/data"}')
      const { spec } = await up(['./data:/data'], { isDryRun: true })
      assert.deepEqual([spec.host.Binds, spec.paths?.[0]?.home], [['/home/other/data:/data'], 'h2'])
      assert.deepEqual([views.size, existsSync(h1.at('/srv'))], [0, false])
      h1.put(`${ROOT}/.notes/shop/a.json`, '{')
      await assert.rejects(up(['./data:/data']), /on h1: a file in \S+ is damaged/)
    }
  })

  test('that cannot be filled fails the command', async (t) => {
    const { up, put, h1 } = await openFolderCluster(t)
    put('data/rows')
    h1.state.failure = /skip-old-files/
    await assert.rejects(up(['./data:/data']), /cannot set up \.\/data on h1: out of order/)
  })

  test('is taken for new with a warning if another host cannot be looked at', async (t) => {
    const { up, h2 } = await openFolderCluster(t)
    h2.docker.listContainers = () => Promise.reject(new Error('no answer'))
    const { said } = await up(['./data:/data'])
    assert.match(said, /mounted paths on h2: no answer.*h2 could not be asked/s)
    assert.doesNotMatch(said, /filled/)
  })
})

describe('a project file', () => {
  test('is sent once, ties its service to no host, and is a new version when it changes', async (t) => {
    const { up, put, h1 } = await openFolderCluster(t)
    put('static/page', 'one')
    await up(['./static:/www:ro'], { isDryRun: true })
    assert.deepEqual(h1.volumes(), [])
    const first = await up(['./static:/www:ro'])
    assert.deepEqual(
      [first.said, readCopy(h1, first.spec, 'page')],
      ['sending ./static to h1\n', 'one'],
    )
    assert.deepEqual(first.spec.placement.of_home, [])
    const again = await up(['./static:/www:ro'])
    assert.deepEqual([again.said, again.spec.version], ['', first.spec.version])
    put('static/page', 'two')
    assert.notEqual((await up(['./static:/www:ro'])).spec.version, first.spec.version)
  })

  test('on a host is copied from there, and an edit is no new version', async (t) => {
    const { up, put, h1 } = await openFolderCluster(t, { isOnHost: true })
    put('static/page', 'one')
    const first = await up(['./static:/www:ro'])
    assert.deepEqual(
      [first.said, readCopy(h1, first.spec, 'page')],
      ['copying ./static for other hosts\n', 'one'],
    )
    put('static/page', 'two')
    assert.equal((await up(['./static:/www:ro'])).spec.version, first.spec.version)
  })

  test('that is missing is an empty copy', async (t) => {
    const { up, h1 } = await openFolderCluster(t)
    const { said, spec } = await up(['./absent:/www:ro'])
    assert.match(said, /\.\/absent does not exist, so an empty folder is mounted/)
    assert.ok(statSync(h1.at(`${copyVolumeName(spec.paths![0]!.copy!)}/content`)).isDirectory())
  })

  test('that cannot be copied fails from a laptop, and stays a mount on a host', async (t) => {
    const failing = async (isOnHost: boolean) => {
      const { up, put, h1 } = await openFolderCluster(t, { isOnHost })
      put('static/page')
      h1.state.failure = /flock/
      return up(['./static:/www:ro'])
    }
    await assert.rejects(failing(false), /\.\/static could not be copied \(out of order\)/)
    assert.match((await failing(true)).said, /could not be copied .* stays a mount of h1/)
  })
})

describe('an absolute path', () => {
  test('that only this machine has is refused', async (t) => {
    const { up, put, directory } = await openFolderCluster(t)
    put('data/rows')
    await assert.rejects(up([`${directory}/data:/data`]), /on this machine, but on no host/)
  })

  test('keeps its service off the hosts that lack it, unless it is a part of the system', async (t) => {
    const { up, h1, h2 } = await openFolderCluster(t)
    for (const path of ['/mnt/media/film', '/run/app/socket']) h1.put(path)
    const lacking = async (volume: string) =>
      (await up([volume], { isDryRun: true })).spec.paths?.[0]?.lacking
    assert.equal(await lacking('/run/app:/a'), undefined)
    assert.deepEqual(h1.helpers, [])
    assert.deepEqual(await lacking('/mnt/media:/a'), ['h2'])
    mkdirSync(h2.at('/mnt/media'), { recursive: true })
    assert.equal(await lacking('/mnt/media:/a'), undefined)
  })
})
