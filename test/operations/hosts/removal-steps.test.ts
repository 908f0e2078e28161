import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireHost } from '../../../src/connect/nodes/find-host.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { checkRemoval } from '../../../src/operations/hosts/lost/check-removal.ts'
import { checkEngine } from '../../../src/operations/hosts/lost/replacement.ts'
import {
  listIdleHostData,
  removeDeadHost,
  removeHost,
  removeReplicas,
  uninstallHost,
} from '../../../src/operations/hosts/remove-host.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { markHostRemoval } from '../../../src/runtime/volumes/removal-marker.ts'
import { INGRESS_PROJECT } from '../../../src/spec/ingress/system-project.ts'
import { createStockedCluster, currentHost } from '../../cli/stocked-cluster.ts'
import { installFakeSsh } from './fake-ssh.ts'
import {
  GONE,
  hinting,
  hostsWith,
  LEFT,
  placementWith,
  replica,
  transfer,
  volume,
} from './placements.ts'

const PROMOTE = '/v1/volumes/promote'
const FORGET = 'h1 /v1/hosts/h3'

/** h3 is lost, and h1 has the copy of its data. */
const openLoss = async (t: TestContext) => {
  const cluster = await createStockedCluster(t)
  const { h1, view, routes } = cluster
  const copy = transfer({ from: 'h3', to: 'h1' })
  const [copies, handovers] = [[copy], [] as object[]]
  const cache = volume('cache', { host: 'h3', state: 'unused' })
  const parts = { hosts: hostsWith({}, {}, GONE), volumes: [volume('data', { host: 'h3' }), cache] }
  const { self: _, ...placement } = placementWith(parts, { copies, handovers })
  Object.assign(view, placement)
  const outcome: Record<string, unknown> = { installed: true }
  routes[PROMOTE] = ({ dry_run }) => {
    if (dry_run) return {}
    handovers.push({ ...copies.pop(), ...outcome })
    view['volumes'] = [volume('data'), cache]
    return { id: copy.id }
  }
  return { ...h1, ...cluster, outcome, handovers }
}

describe('host rm', () => {
  test('removes the host after its data is installed elsewhere, and says what went with it', async (t) => {
    const { succeed, posts, handovers } = await openLoss(t)
    handovers.push(transfer({ id: 'older', volumes: ['other'], installed: true }))
    const said = await succeed('host rm h3 --promote --yes')
    assert.match(said, /^data: .* h1 .*\nno replica moves\n/)
    assert.match(
      said,
      /gone with h3: cache \(shop\/db, no copy\)\nremoved host h3\nit still has the secret.*\n$/,
    )
    assert.deepEqual(
      posts.filter((post) => !post.endsWith('?')),
      [`h1 ${PROMOTE}`, FORGET],
    )
  })

  test('keeps the host while a promotion is not installed', async (t) => {
    const { command, outcome, posts } = await openLoss(t)
    Object.assign(outcome, { installed: false, error: 'no space' })
    const { code, stdout, stderr } = await command('host rm h3 --promote --yes')
    assert.match(stderr, /h3 is not removed: data on h1: no space/)
    assert.deepEqual([code, stdout, posts.includes(FORGET)], [1, '', false])
  })

  test('waits for a host that has just gone silent, unless it promotes nothing', async (t) => {
    for (const flag of ['--promote', '--no-promote']) {
      const { succeed, routes, view } = await openLoss(t)
      view['hosts'] = hostsWith({}, {}, { state: 'missing' })
      routes['/v1/hosts'] = ({ self, watch }) => {
        if (watch) view['hosts'] = hostsWith({}, {}, GONE)
        return { self, ...view }
      }
      const said = await succeed(`host rm h3 --dry-run ${flag}`)
      assert.equal(said.includes('waiting for an answer from h3'), flag === '--promote')
    }
  })

  test('defers a promotion only if the removal makes the majority that it lacks', async (t) => {
    const { routes, view, context } = await openLoss(t)
    const local = await requireHost(context())
    const check = async (reason_code: string, ...others: object[]) => {
      view['hosts'] = [...hostsWith({}, {}, GONE).toSpliced(1, 1), ...others]
      routes[PROMOTE] = () => Promise.reject(Object.assign(new Error('refused'), { reason_code }))
      return (await checkRemoval(local, currentHost('h3') as never, true)).effects[0]?.type
    }
    const half = 'minority'
    const majority = 'no-majority'
    const [h2, h4] = [currentHost('h2', GONE), currentHost('h4', GONE)]
    assert.deepEqual([await check(half, h2), await check(half, h2, h4)], ['promote', 'refused'])
    assert.equal(await check(majority, h2), 'refused')
    assert.equal(await check('unfit-host', currentHost('h2', LEFT)), 'refused')
    assert.equal(await check(majority, currentHost('h2', LEFT)), 'promote')
    await assert.rejects(checkRemoval(local, currentHost('h9') as never, true), /has removed h9/)
  })
})

describe('the machine of host rm --replace', () => {
  const openReplacement = async (t: TestContext, facts: string) => {
    const cluster = await openLoss(t)
    const machine = await cluster.addHost('new')
    await machine.docker.removeContainer(machine.node, { force: true })
    const ssh = installFakeSsh(t)
    await ssh.addMachine('127.0.0.9', machine.engine, facts.replaceAll(' ', '\n'))
    await ssh.addMachine('127.0.0.2', cluster.h2.engine, 'hostname=h2\ndocker=usable')
    return { ...cluster, machine }
  }
  const REPLACE = 'host rm h3 --replace 127.0.0.9'

  test('is named in the plan, unless it has the lost data', async (t) => {
    const { succeed, refuses, machine, posts } = await openReplacement(
      t,
      'hostname=h3 docker=usable',
    )
    assert.match(
      await succeed(`${REPLACE} --dry-run`),
      / {2}ssh:\/\/root@127.0.0.9 takes its place/,
    )
    assert.match(
      await succeed('host rm h3 --replace 127.0.0.2 --dry-run'),
      /h2, which is a host already,/,
    )
    await machine.docker.createVolume('data')
    await refuses(`${REPLACE} --yes`, /still has the volume data of h3.*to bring it back/s)
    assert.ok(posts.every((post) => post.endsWith('?')))
  })

  test('needs a name of its own', async (t) => {
    const { refuses } = await openReplacement(t, 'hostname=h2 docker=usable')
    await refuses(`${REPLACE} --dry-run`, /has the host name h2/)
  })

  test('gets Docker only on request', async (t) => {
    const { succeed, refuses } = await openReplacement(t, 'docker=missing debian=yes root=yes')
    await refuses(`${REPLACE} --dry-run`, /Docker is missing/)
    assert.match(await succeed(`${REPLACE} --dry-run --docker`), /gets Docker, and takes its place/)
  })

  test("may have other hosts' volumes, and as a member those of a global service", async (t) => {
    const { h2, context, view } = await openLoss(t)
    const volumes = [
      volume('own', { host: 'h2' }),
      volume('cache', { host: 'h3', service: 'agent' }),
    ]
    for (const { name } of volumes) await h2.docker.createVolume(name)
    const check = (replicas: object[], hosts = view['hosts']) => {
      const plan = {
        placement: placementWith({ hosts, volumes, replicas }),
        lost: currentHost('h3'),
      }
      return checkEngine({ docker: h2.docker, at: 'new' }, plan as never, context())
    }
    const globals = [replica('agent', { only: 'h2' })]
    assert.equal((await check(globals))?.id, 'h2')
    await assert.rejects(check([]), hinting(/save it first/))
    await assert.rejects(check(globals, []), hinting(/to bring it back/))
  })
})

describe('the node of a host without an app', () => {
  const openIdle = async (t: TestContext) => {
    const cluster = await createStockedCluster(t)
    const { h1, view, routes } = cluster
    view['hosts'] = hostsWith({})
    routes['/v1/kv'] = () => ({ items: [] })
    routes['/v1/settings'] = () => ({ settings: {} })
    return {
      ...h1,
      ...cluster,
      list: async () => listIdleHostData(await requireHost(h1.context()), 'serfnode'),
    }
  }

  test('is still needed by another host, a name, a stopped replica or a one-off', async (t) => {
    const { list, view, docker, replica, oneOff } = await openIdle(t)
    await replica(`${INGRESS_PROJECT}/proxy/1`)
    assert.deepEqual(await list(), [])
    for (const start of [
      () => replica('shop/db/1', { isStopped: true }),
      () => oneOff('shop/db'),
    ]) {
      const id = await start()
      assert.equal(await list(), undefined)
      await docker.removeContainer(id, { force: true })
    }
    const labels = { 'serfnode.cluster': 'shop/0123456789abcdef' }
    for (const hosts of [hostsWith({}, {}), hostsWith({ labels })]) {
      view['hosts'] = hosts
      assert.equal(await list(), undefined)
    }
  })

  test('names what its removal would lose', async (t) => {
    const { list, view, routes } = await openIdle(t)
    const conversion = { volume: 'shop_data', key: 'data', source: '/data' }
    view['custody'] = { conversions: ['done', 'failed'].map((phase) => ({ ...conversion, phase })) }
    routes['/v1/kv'] = () => ({ items: [{}] })
    routes['/v1/settings'] = () => ({ settings: { api: 'x' }, certificates_until: '2027' })
    const kinds = async () => (await list())?.map((each) => each.split(' (')[0]).join(', ')
    const own = 'shared values, converted volume shop_data, unfinished conversion'
    assert.equal(await kinds(), `${own}, certificates, settings`)
  })
})

describe('the removal of what a host has created', () => {
  test('takes only the replicas of the named project and services', async (t) => {
    const { docker, replica, removedBy } = (await createStockedCluster(t)).h1
    for (const id of ['shop/db/1', 'shop/web/1', 'shop2/db/1']) await replica(id)
    assert.deepEqual(await removedBy(() => removeReplicas(docker, 'shop', ['db'])), ['shop-db-1'])
    assert.deepEqual(await removedBy(() => removeReplicas(docker, 'shop')), ['shop-web-1'])
  })

  test("deletes the node's shared volume, and not one that a user has mounted into it", async (t) => {
    const { docker, node, run, removedBy, context } = (await createStockedCluster(t)).h1
    await docker.removeContainer(node, { force: true })
    const id = await run(
      'node',
      { [LABEL.image]: '1.18.0' },
      { Volumes: { '/serfnode': {}, '/mine': {} } },
    )
    const remove = async () => removeHost(docker, await docker.inspectContainer(id), context())
    assert.deepEqual(await removedBy(remove), ['node', 'node:/serfnode'])
  })

  test("deletes the node's state under any name, and not a named volume of the user's", async (t) => {
    const { docker, node, run, volumes, context } = (await createStockedCluster(t)).h1
    await docker.removeContainer(node, { force: true })
    const mounts = ['mine:/mine', 'state:/var/lib/serfnode']
    const id = await run('node', { [LABEL.image]: '1.18.0' }, { mounts })
    await uninstallHost(docker, await docker.inspectContainer(id), context())
    assert.deepEqual(volumes(), ['mine'])
  })

  test('goes on when the disk is full', async (t) => {
    const { docker, node, containers, context } = (await createStockedCluster(t)).h1
    const remove = async (error: Error) => {
      docker.createVolume = () => Promise.reject(error)
      await removeHost(docker, await docker.inspectContainer(node), context())
    }
    await assert.rejects(remove(new TypeError('a bug')), /a bug/)
    await remove(new DockerError('conflict', 'no space left on device'))
    assert.deepEqual(containers(), [])
  })

  test('is finished after a killed command', async (t) => {
    const { docker, node, volumes, context } = (await createStockedCluster(t)).h1
    await docker.removeContainer(node, { force: true })
    await docker.createVolume('shared')
    await markHostRemoval(docker, 'shared')
    assert.equal(await removeDeadHost(docker, undefined, context()), true)
    assert.deepEqual(volumes(), [])
  })
})
