import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { listClusterNames } from '../../../src/connect/clusters/cluster-store.ts'
import { isEngineOf, leaveNamedHost } from '../../../src/operations/hosts/leave/leave-named-host.ts'
import { markHostRemoval } from '../../../src/runtime/volumes/removal-marker.ts'
import { installFakeSsh } from './fake-ssh.ts'
import { labelled, openCluster } from './leaving-cluster.ts'
import { GONE, hostsWith } from './placements.ts'

const openWithSsh = async (t: TestContext) => {
  const [cluster, ssh] = [await openCluster(t), installFakeSsh(t)]
  await ssh.addMachine('h2', cluster.h2.engine)
  const leave = (name: string) => leaveNamedHost(name, cluster.consent, cluster.context())
  return { ...cluster, ssh, leave }
}

describe('leave with the name of a host', () => {
  test('uninstalls that host only, and has this one drop it', async (t) => {
    const { h1, h2, leave, forgotten, questions } = await openWithSsh(t)
    assert.deepEqual(await leave('h2'), { type: 'dropped', name: 'h2', kept: [], needed: [] })
    assert.deepEqual([h1.containers(), h2.containers()], [['serfnode-host'], []])
    assert.deepEqual([forgotten, questions], [['h2 by h1'], []])
  })

  test('for this host has another one that is up drop it', async (t) => {
    const { h2, leave, forgotten, changes, ssh } = await openWithSsh(t)
    changes.splice(1, 1, { ...labelled('h3'), ...GONE, id: 'h3' }, { ...labelled('h2'), id: 'h2' })
    assert.equal((await leave('h1')).type, 'dropped')
    assert.deepEqual([forgotten, ssh.logins(), h2.containers().length], [['h1 by h2'], ['h2'], 1])
  })

  test('leaves it listed if no other host has a login or answers it', async (t) => {
    const plain = await openWithSsh(t)
    plain.changes[1] = {}
    assert.equal((await plain.leave('h1')).type, 'drained')
    assert.doesNotMatch(plain.said.join(), /warning/)
    const refused = await openCluster(t)
    refused.changes[1] = labelled('nowhere')
    assert.match(await refused.succeed('leave h1'), /warning: h1 is still listed: .*host rm h1/s)
  })

  test('changes nothing on another machine at its address, or without a login', async (t) => {
    const { h2, leave, changes, ssh, addHost } = await openWithSsh(t)
    const stranger = await addHost('stranger')
    await ssh.addMachine('reused', stranger.engine)
    changes[1] = labelled('reused')
    await assert.rejects(leave('h2'), { message: /^the machine at reused is not h2/ })
    changes[1] = labelled('nowhere')
    await assert.rejects(leave('h2'), { message: /^log in to h2/ })
    assert.deepEqual([h2.containers().length, stranger.containers().length], [1, 1])
  })

  test('asks before it stops the replicas of a host without a node, unless that has left', async (t) => {
    for (const left of [false, true]) {
      const { h2, leave, questions, routes, view } = await openWithSsh(t)
      await h2.docker.removeContainer(h2.node, { force: true })
      await markHostRemoval(h2.docker, undefined)
      await h2.replica('shop/web/1')
      const hosts = hostsWith({}, { ...labelled('h2'), ...GONE, left })
      routes['/v1/hosts'] = ({ self }) => ({ self, ...view, hosts })
      await leave('h2')
      assert.deepEqual([h2.containers(), questions.length], [[], left ? 0 : 1])
    }
  })

  test('asks before it stops the replicas of a host whose node does not start', async (t) => {
    const { h2, leave, questions, routes, view } = await openWithSsh(t)
    await h2.docker.stopContainer(h2.node, { timeoutS: 1 })
    h2.docker.startContainer = () => Promise.reject(new Error('no space'))
    const Labels = { 'io.serfnode.host-id': 'h2' }
    h2.docker.inspectNetwork = async () =>
      ({ Id: 'n', Name: 'n', Driver: 'bridge', Labels }) as never
    const hosts = hostsWith({}, { ...labelled('h2'), ...GONE })
    routes['/v1/hosts'] = ({ self }) => ({ self, ...view, hosts })
    await leave('h2')
    assert.match(`${questions}`, /^its node does not start/)
  })

  test('takes an engine that tells no id for the host only if a removal has begun', async (t) => {
    const { docker, node, context } = await openCluster(t)
    const matches = (left?: true) =>
      isEngineOf(docker, { id: 'h1', name: 'h1', left }, context().signal)
    await docker.stopContainer(node, { timeoutS: 1 })
    assert.equal(await matches(true), false)
    await docker.removeContainer(node)
    assert.deepEqual([await matches(), await matches(true)], [false, true])
  })

  test('does not drop the last host, or one that the cluster has removed', async (t) => {
    const last = await openWithSsh(t)
    last.changes.pop()
    await last.remember('h1')
    assert.deepEqual(await last.leave('h1'), {
      type: 'last',
      name: 'h1',
      kept: [],
      forgotten: 'shop',
    })
    assert.deepEqual([await listClusterNames(last.env), last.posts], [[], []])
    const removed = await openCluster(t)
    removed.view['excluded'] = 'removed'
    assert.match(await removed.succeed('leave h1'), /any data here may be outdated/)
    assert.deepEqual(removed.posts, [])
  })

  test('ends a remembered cluster whose only node is gone, but no larger one', async (t) => {
    const { h1, h2, context, consent, remember, env } = await openWithSsh(t)
    for (const host of [h1, h2]) await host.docker.removeContainer(host.node, { force: true })
    await markHostRemoval(h2.docker, undefined)
    const leave = (name: string, engine: object = { cluster: { name: 'shop' } }) =>
      leaveNamedHost(name, consent, { ...context(), engine })
    await assert.rejects(leave('h2'), /no node runs/)
    await remember('h2', 'h1')
    await assert.rejects(leave('h2'), /no node runs/)
    await remember('h2')
    await assert.rejects(leave('h1'), /no node runs/)
    await assert.rejects(leave('h2', {}), /no node runs/)
    assert.equal((await leave('h2')).forgotten, 'shop')
    assert.deepEqual([await listClusterNames(env), h2.volumes()], [[], []])
  })

  test('keeps a remembered cluster whose one known host turns out to have others', async (t) => {
    const { docker, node, context, consent, remember, env } = await openWithSsh(t)
    await docker.stopContainer(node, { timeoutS: 1 })
    await remember('h2')
    const engine = { cluster: { name: 'shop' } } as never
    assert.equal((await leaveNamedHost('h2', consent, { ...context(), engine })).type, 'drained')
    assert.deepEqual(await listClusterNames(env), ['shop'])
  })
})
