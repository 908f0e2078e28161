import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { findDeployedNode } from '../../../src/operations/deploy/ensure-node.ts'
import {
  drainAndRemoveHost,
  removeDeadHost,
  removeReplicas,
} from '../../../src/operations/hosts/remove-host.ts'
import { backUpNode } from '../../../src/operations/replace-node/backup-node.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { createStockedEngine } from '../../runtime/stocked-engine.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'

describe('the removal of a host', () => {
  const db = { project: 'shop', service: 'db', number: 1, host: 'h1' }
  const [DRAIN, LEAVE] = ['/v1/hosts/h1 {"drained":true}', '/v1/hosts/h1 {"leaving":true}']
  const stockHost = async (t: TestContext, placement: object) => {
    const host = createStockedHost(t)
    await host.startNode()
    await host.replica('shop/db/1', { mounts: ['shop_data:/data'], Volumes: { '/logs': {} } })
    await host.run('unrelated')
    const hosts = [hostView('h2'), hostView('h1', { capabilities: capabilitiesOf('current') })]
    Object.assign(host.placement, { hosts }, placement)
    return { ...host, remove: () => drainAndRemoveHost(host.docker, host.context()) }
  }

  test('stops nothing while one of its replicas cannot move', async (t) => {
    const host = await stockHost(t, { replicas: [{ ...db, stuck: 'has data' }] })
    assert.deepEqual(await host.stoppedBy(() => assert.rejects(host.remove, /cannot move off/)), [])
    assert.deepEqual(host.posts, [DRAIN])
  })

  const kinds = [
    [
      'a member',
      { replicas: [db, { ...db, number: 2, host: 'h2', stuck: 'has data' }] },
      [DRAIN, LEAVE],
    ],
    ['a host that is shut out', { excluded: 'removed' }, []],
  ] as const
  for (const [kind, placement, posts] of kinds) {
    test(`leaves the data and the other containers of ${kind}`, async (t) => {
      const host = await stockHost(t, placement)
      assert.deepEqual(await host.removedBy(host.remove), ['serfnode-host', 'shop-db-1'])
      assert.deepEqual([host.posts, host.killed], [posts, []])
    })
  }

  test('takes along the old node of an upgrade that was killed, but no other node', async (t) => {
    const host = createStockedHost(t)
    const old = await host.startNode({}, true)
    await backUpNode(host.docker, old, 'serfnode-host')
    await host.startNode()
    await host.run('serfnode-host_before_mine', { [LABEL.image]: '1.18.0' })
    await drainAndRemoveHost(host.docker, host.context())
    assert.deepEqual(host.containers(), ['serfnode-host_before_mine'])
  })

  test('leaves an engine that has neither a node nor a router', async (t) => {
    const host = createStockedHost(t)
    await host.docker.createVolume('serfnode-host')
    const remove = () => removeDeadHost(host.docker, undefined, host.context())
    assert.equal(await drainAndRemoveHost(host.docker, host.context()), undefined)
    assert.deepEqual(await host.removedBy(remove), [])
    await host.run('router', { [LABEL.helper]: 'router' })
    assert.deepEqual(await host.removedBy(remove), ['router', 'serfnode-host'])
    const node = await host.docker.inspectContainer(await host.startNode({}, true))
    assert.equal(await removeDeadHost(host.docker, node, host.context()), true)
  })
})

describe('the removal of a replica', () => {
  test('takes along only those that join its namespaces', async () => {
    const engine = createStockedEngine()
    for (const name of ['web', 'db'])
      await engine.run(`beside-${name}`, {
        [LABEL.replica]: `shop/${name}-vpn/1`,
        [LABEL.joins]: await engine.replica(`shop/${name}/1`),
      })
    assert.deepEqual(await engine.removedBy(() => removeReplicas(engine.docker, 'shop', ['web'])), [
      'beside-web',
      'shop-web-1',
    ])
  })
})

describe('deploy', () => {
  test('does not take a container that it has not created for its node', async () => {
    const { docker, run } = createStockedEngine()
    await run('web')
    await assert.rejects(findDeployedNode(docker, 'web'), /not created by deploy/)
    assert.equal(await findDeployedNode(docker, 'db'), undefined)
  })
})
