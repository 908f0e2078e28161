import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { currentHost } from '../../../cli/stocked-cluster.ts'

import { DOWN, FIRST, openCluster, VOLUME } from './stocked-copies.ts'

const toUser = (is_shared: boolean) => ({
  image: 'app',
  image_id: 'app',
  host: { Mounts: [{ Type: 'volume', Source: VOLUME, Target: '/files' }] },
  placement: { volumes: [], constraints: [] },
  replicated: [{ volume: VOLUME, is_shared }],
})

describe('a plain volume that gets copies', () => {
  const open = async (t: TestContext, host: 'h1' | 'h2' = 'h2') => {
    const cluster = await openCluster(t)
    await cluster.stockFiles(host, VOLUME)
    const adopt = (details = {}, web = toUser(true)) =>
      cluster.change({ type: 'adopt', host, ...details }, web)
    return { ...cluster, adopt }
  }

  test('becomes the first copy on its host, also if no host has reported it', async (t) => {
    for (const host of ['h2', undefined]) {
      const { adopt, files, h1, h2, posts } = await open(t)
      await h2.replica('shop/other/1')
      await adopt({ host })
      assert.deepEqual([[...files], h1.volumes(), h2.volumes()], [[FIRST], [], [FIRST]])
      assert.deepEqual(
        posts.filter((each) => !each.endsWith('preview')),
        [DOWN, 'h1 /v1/volumes/forget'],
      )
    }
  })

  test('keeps its files whichever step fails, and the next command finishes', async (t) => {
    for (let after = 0; ; after++) {
      const { adopt, files, fault, h1, h2 } = await open(t)
      fault.after = after
      const hasFailed = await adopt().then(() => false, Boolean)
      if (!hasFailed) return assert.ok(after > 4)
      assert.equal(files.size, 1)
      await adopt({ host: undefined })
      assert.deepEqual([[...files], h1.volumes(), h2.volumes()], [[FIRST], [], [FIRST]])
    }
  })

  test('is finished if a killed up has removed the plain volume already', async (t) => {
    const { change, stockFiles, files, answers } = await openCluster(t)
    await stockFiles('h1', FIRST)
    Object.assign(answers, { scan: 'app.db', volumes: new Error('no such folder') })
    await change({ type: 'adopt' }, toUser(true))
    assert.deepEqual([...files], [FIRST])
  })

  test('is new on the first host that has the image, which fills it', async (t) => {
    const { change, refuses, h1, h2 } = await openCluster(t)
    const web = toUser(true)
    web.host.Mounts.push({ Type: 'volume', Source: 'shop_other', Target: '/other' })
    h1.docker.inspectImage = async () => undefined
    await refuses(() => change({ type: 'adopt' }, web), /no host has the image app/)
    h1.docker.inspectImage = async () => ({ Id: 'app' }) as never
    await change({ type: 'adopt' }, web)
    assert.deepEqual(
      [h1.volumes(), h1.containers(), h2.volumes()],
      [[FIRST], ['serfnode-host'], []],
    )
  })

  test('is deployed only once its host has reported the first copy', async (t) => {
    const { adopt, routes } = await open(t)
    const names = ['blog_files.copy.1', FIRST]
    routes['/v1/projects/shop/preview'] = () => ({
      volume_hosts: [{ name: names.shift(), hosts: ['h2'] }],
    })
    await adopt()
    assert.deepEqual(names, [])
  })

  const REFUSALS: [RegExp, Record<string, string | Error>][] = [
    [/cannot mount .*not a shared mount/, { probe: new Error('/run is not a shared mount') }],
    [/cannot mount .*\/dev\/fuse/, { probe: new Error('no such device /dev/fuse') }],
    [/Error: out of memory$/, { probe: new Error('out of memory') }],
    [/has the SQLite database app.db/, { scan: 'app.db' }],
    [/is a link/, { volumes: new Error('its folder is a link') }],
  ]
  for (const [reason, answers] of REFUSALS)
    test(`is refused while its users still run: ${reason.source}`, async (t) => {
      const cluster = await open(t, 'h1')
      cluster.view.hosts = [currentHost('h1'), currentHost('h2', { state: 'drained' })]
      Object.assign(cluster.answers, answers)
      await cluster.refuses(cluster.adopt, reason)
    })

  test('is refused if it is gone, or if a container of the user mounts it', async (t) => {
    const { adopt, refuses, h2 } = await open(t)
    await refuses(() => adopt({ host: 'h1' }), /shop_files is gone from h1/)
    await h2.run('mine', {}, { mounts: [`${VOLUME}:/data`] })
    await refuses(adopt, /the container mine on h2 uses the volume/)
  })

  test('has the image of its copies on all hosts before its users stop, or is refused', async (t) => {
    const { change, refuses, routes, h2, posts } = await open(t)
    const keeper = { image: 'copy', image_id: 'a', image_mark: 'b', image_arch: 'amd64' }
    const adopt = () =>
      change({ type: 'adopt', host: 'h2' }, toUser(true), { 'files-copy': keeper })
    routes['/v1/images/fetch'] = ({ self }) =>
      self === 'h2' ? Promise.reject(new Error('no space')) : undefined
    await refuses(adopt, /h2 is not ready for shop_files.*no space/)
    const version = { ...(await h2.docker.version()), Arch: 'arm64' }
    t.mock.method(h2.docker, 'version', async () => version)
    await refuses(adopt, /need 3 hosts with the processor amd64/)
    version.Arch = 'amd64'
    routes['/v1/images/fetch'] = ({ self: _, ...image }) => assert.deepEqual(image, keeper)
    posts.length = 0
    await adopt()
    assert.deepEqual(posts.slice(0, 2).sort(), ['h1 /v1/images/fetch', 'h2 /v1/images/fetch'])
  })

  test('may have a write-ahead log if one host mounts it, or if nothing has it open', async (t) => {
    for (const [details, web] of [
      [{}, toUser(false)],
      [{ removed: [] }, toUser(true)],
    ] as const) {
      const { adopt, answers, files } = await open(t)
      answers.scan = 'app.db'
      await adopt(details, web)
      assert.deepEqual([...files], [FIRST])
    }
  })
})

describe('a replicated volume that is mounted anew', () => {
  test('is not shared by hosts while it has a write-ahead log', async (t) => {
    const { change, answers, refuses, view, posts } = await openCluster(t)
    answers.scan = 'app.db'
    const mount = { project: 'shop', service: 'files-mount', host: 'h2', ready: true }
    const others = [{ project: 'blog' }, { service: 'web' }, { ready: false }]
    view.replicas = [...others.map((each) => ({ ...mount, host: 'gone', ...each })), mount]
    await refuses(() => change({ type: 'remount' }, toUser(true)), /the SQLite database app.db/)
    await change({ type: 'remount' }, toUser(false))
    view.replicas = []
    await change({ type: 'remount' }, toUser(true))
    assert.deepEqual(posts, [DOWN, DOWN])
  })
})
