import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireHost } from '../../../src/connect/nodes/find-host.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { handOver } from '../../../src/operations/hosts/leave/hand-over.ts'
import { inspectRemains } from '../../../src/operations/hosts/leave/inspect-remains.ts'
import { leaveCluster } from '../../../src/operations/hosts/leave/leave-cluster.ts'
import { dropHost } from '../../../src/operations/hosts/leave/leave-named-host.ts'
import { sweepHost } from '../../../src/operations/hosts/leave/sweep-host.ts'
import { TAKE_OVER_HELPER } from '../../../src/operations/take-over/compose-containers.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedEngine, PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { openCluster } from './leaving-cluster.ts'
import { GONE, hostsWith, LEFT, placementWith, replica, transfer, volume } from './placements.ts'

const stuck = 'stays with its data'

describe('leave', () => {
  test('changes nothing if a host joins, or the others go silent, during the question', async (t) => {
    const cases = [
      [[{}], [{}, {}], /a host has joined or left meanwhile/],
      [[{}, {}], [{}, GONE], /no other host is up/],
    ] as const
    for (const [before, after, reason] of cases) {
      const { docker, context, changes, view, containers, posts } = await openCluster(t)
      view['replicas'] = [replica('db', { stuck })]
      changes.splice(0, 2, ...before)
      const consent = async () => void changes.splice(0, 2, ...after)
      await assert.rejects(leaveCluster(docker, { consent }, context()), reason)
      assert.deepEqual([containers(), posts], [['serfnode-host'], []])
    }
  })

  test('does not ask where it would refuse anyway', async (t) => {
    const { refuses, changes, view } = await openCluster(t)
    view['replicas'] = [replica('db', { stuck })]
    changes[1] = GONE
    await refuses('leave', /no other host is up/)
  })

  test("only warns a script that it has the copy of a dead host's data", async (t) => {
    const { succeed, view } = await openCluster(t)
    view['custody'] = placementWith({}, { copies: [transfer({ from: 'h3', to: 'h1' })] }).custody
    assert.match(await succeed('leave'), /warning: .* can then no longer be promoted/)
    assert.doesNotMatch(await (await openCluster(t)).succeed('leave'), /warning/)
  })

  test('removes a node that does not start, but not one that only fails to answer', async (t) => {
    const { docker, node, refuses, succeed, routes, containers } = await openCluster(t)
    routes['/v1/hosts'] = () => Promise.reject(new Error('busy'))
    await refuses('leave --yes', /does not answer.*docker rm --force serfnode-host/s)
    await docker.stopContainer(node, { timeoutS: 1 })
    docker.startContainer = () => Promise.reject(new TypeError('a bug'))
    await refuses('leave --yes', /a bug/)
    docker.startContainer = () => Promise.reject(new DockerError('conflict', 'port in use'))
    assert.match(await succeed('leave'), /the node of this host does not start/)
    assert.deepEqual(containers(), [])
    await refuses('leave', /there is nothing to remove/)
  })

  test('removes nothing once it is interrupted', async (t) => {
    const { docker, node, context, consent, containers } = await openCluster(t)
    await docker.stopContainer(node, { timeoutS: 1 })
    docker.startContainer = () => Promise.reject(new DockerError('closed', 'aborted'))
    const interrupted = { ...context(), signal: AbortSignal.abort() }
    await assert.rejects(leaveCluster(docker, { consent }, interrupted), { name: 'AbortError' })
    assert.deepEqual(containers(), ['serfnode-host'])
  })
})

describe('the handover of leave', () => {
  const handOverWith = async (t: TestContext, parts: object, custody: object, plan: object) => {
    const cluster = await openCluster(t)
    const placement = placementWith(parts, custody)
    Object.assign(cluster.view, placement)
    const local = await requireHost(cluster.context())
    const run = () =>
      handOver(local, placement, { moving: [], stopping: [], ...plan }, cluster.context())
    return { ...cluster, run }
  }

  test('takes a last copy of what stops here, and of nothing else', async (t) => {
    const standbys = [
      transfer({ id: 'stops' }),
      transfer({ id: 'other service', services: ['shop/web'], volumes: ['uploads'] }),
      transfer({ id: 'other host', from: 'h2', to: 'h1' }),
    ]
    const { run, routes } = await handOverWith(t, {}, { standbys }, { stopping: ['shop/db'] })
    const copied: string[] = []
    routes['/v1/volumes/copy'] = ({ id }) => void copied.push(id)
    await run()
    assert.deepEqual(copied, ['stops'])
    routes['/v1/volumes/copy'] = () => assert.fail('no space')
    await assert.rejects(run(), /no last copy of .* was taken/)
  })

  test('waits for the transfers from this host that are under way, and no others', async (t) => {
    const failed = { error: 'no space' }
    const others = {
      moves: [transfer({ id: 'old', phase: 'failed' })],
      handovers: [transfer({ ...failed, from: 'h2', to: 'h1' })],
    }
    await (await handOverWith(t, {}, others, {})).run()
    const own = await handOverWith(t, {}, { handovers: [transfer(failed)] }, {})
    await assert.rejects(own.run, /h2 cannot take over: no space/)
    assert.deepEqual(own.posts, ['h1 /v1/hosts/h1'])
  })

  test('waits for a replica that was well or moving, but not for a broken one', async (t) => {
    const failing = { host: 'h2', ready: false, status: { state: 'failed', warnings: [] } }
    const runFrom = async (before: object) => {
      const cluster = await handOverWith(t, { replicas: [replica('web', before)] }, {}, {})
      cluster.routes['/v1/hosts/h1'] = () => {
        cluster.view['replicas'] = [replica('web', failing)]
      }
      await cluster.run()
    }
    await runFrom({ ready: false })
    for (const before of [{}, { ready: false, moving: true }, { ready: false, predecessor: {} }])
      await assert.rejects(runFrom(before), /shop\/web.1 is not ready on h2/)
  })

  test('prints the moves of the drain, also beside those of data', async (t) => {
    const parts = { replicas: [replica('web')] }
    const { run, routes, view, said } = await handOverWith(t, parts, {}, { moving: ['shop/db'] })
    routes['/v1/hosts/h1'] = () => {
      view['replicas'] = [replica('web', { host: 'h2' })]
    }
    await run()
    assert.deepEqual(said, ['shop/web.1  h1 -> h2'])
  })
})

test('a host is dropped only once the others have seen it go', async (t) => {
  const { context, routes, view, forgotten } = await openCluster(t)
  let reads = 0
  routes['/v1/hosts'] = ({ self }) => {
    const isNoticed = ++reads > 1
    const volumes = isNoticed ? [volume('data', { host: 'h2' })] : []
    return { self, ...view, volumes, hosts: hostsWith({}, isNoticed ? LEFT : {}) }
  }
  const departure = { type: 'drained' as const, kept: [] }
  const { type, needed } = await dropHost(await requireHost(context()), 'h2', departure, context())
  assert.deepEqual([type, needed, forgotten], ['drained', ['data'], []])
})

describe('the sweep of leave', () => {
  const helper = (purpose: string, more = {}) => ({ [LABEL.helper]: purpose, ...more })

  test("keeps the journal of a take-over, the router, and the helpers of a user's node", async () => {
    const { docker, run, removedBy, oneOff, killed } = createStockedEngine()
    await run('node', { [LABEL.image]: '1.18.0' })
    for (const purpose of [TAKE_OVER_HELPER, 'router', 'lock', 'copy'])
      await run(purpose, helper(purpose), { isStopped: true })
    await run('orphan', helper('relay', { [LABEL.owner]: 'gone' }), { isStopped: true })
    await run('mine')
    await oneOff('shop/web')
    assert.deepEqual(await removedBy(() => sweepHost(docker)), ['copy', 'orphan', 'shop-web-run'])
    assert.deepEqual([killed, (await docker.listContainers()).length], [[], 2])
  })

  test("removes a node's kind of helper if no node is left, whatever else runs", async () => {
    const { docker, run, removedBy } = createStockedEngine()
    await run('mine')
    await run('cli', helper('cli', { [LABEL.image]: '1.18.0' }))
    await run('lock', helper('lock'))
    assert.deepEqual(await removedBy(() => sweepHost(docker)), ['lock'])
  })

  test('deletes a working copy only beside its volume, and no other copy', async () => {
    const { docker, removedBy } = createStockedEngine()
    const copy = (name: string) => `${name}-20270115-020011-ab12`
    const roles = ['export', 'incoming', 'stage', 'standby', 'superseded']
    for (const name of ['data', copy('gone.export'), ...roles.map((role) => copy(`data.${role}`))])
      await docker.createVolume(name)
    assert.deepEqual(await removedBy(() => sweepHost(docker)), [
      copy('data.export'),
      copy('data.stage'),
    ])
  })
})

describe('the report of leave', () => {
  const openMachine = async (t: TestContext) => {
    const cluster = await openCluster(t)
    const node = await cluster.docker.inspectContainer(cluster.node)
    const inspect = (Mounts: object[] = [], facts?: object) =>
      inspectRemains(
        cluster.docker,
        { node: { ...node, Mounts }, facts } as never,
        cluster.context(),
      )
    return { ...cluster, inspect }
  }

  test('warns of containers and state that still have the secret', async (t) => {
    const { docker, node, run, inspect, said } = await openMachine(t)
    await docker.stopContainer(node, { timeoutS: 1 })
    await run('cli', { [LABEL.image]: '1.18.0', [LABEL.helper]: 'cli' })
    await run('mine', {}, { mounts: ['other:/a', 'state:/b'] })
    await inspect()
    assert.match(said.splice(0).join('\n'), /^warning: containers .* secret: serfnode-host$/)
    await docker.removeContainer(node)
    const state = { Destination: '/var/lib/serfnode' }
    await inspect([{ ...state, Type: 'bind', Source: '/srv/state' }])
    await inspect([{ Name: 'other' }, { ...state, Type: 'volume', Name: 'state' }])
    assert.deepEqual(
      said.map((line) => /the (.*) still has/.exec(line)?.[1]),
      ['folder /srv/state', 'volume state'],
    )
  })

  test("lists the folders of projects, and no volume that only a user's container has", async (t) => {
    const { docker, run, inspect, helpers, said } = await openMachine(t)
    for (const name of ['blog_data', 'mine', 'shared'])
      await docker.createVolume(name, { labels: { [PROJECT_LABEL]: 'blog' } })
    await run('user', {}, { mounts: ['mine:/a', 'shared:/b'], isStopped: true })
    const facts = { placement: placementWith({ volumes: [volume('shared')] }), services: [] }
    helpers.run = () => 'blog\n'
    const names = async () => (await inspect([], facts)).map(({ name }) => name)
    assert.deepEqual(await names(), ['blog_data', 'shared', '/srv/serfnode/blog'])
    helpers.run = () => Promise.reject(new Error('denied'))
    assert.deepEqual(await names(), ['blog_data', 'shared'])
    assert.match(said.splice(0).join(), /may have data folders, but cannot be listed: denied/)
    docker.createContainer = () =>
      Promise.reject(new DockerError('conflict', 'bind source path does not exist'))
    await names()
    assert.doesNotMatch(said.join(), /cannot be listed/)
  })
})
