import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerSummary } from '../../../../src/drivers/docker/client.ts'
import { LABEL } from '../../../../src/runtime/labels.ts'
import { migrateHostNetwork } from '../../../../src/runtime/migrations/subnet/migrate.ts'
import { OUTDATED_SUBNET } from '../../../../src/runtime/migrations/subnet/outdated-subnet.ts'
import {
  ensureHostNetwork,
  readEngineHostId,
} from '../../../../src/runtime/replicas/host-network.ts'
import { container, createFakeEngine, ELSEWHERE, NODE } from '../../host-network/fake-engine.ts'

type Options = Partial<Parameters<typeof migrateHostNetwork>[2]>

const saved = { id: 'host-one', projects: 1, ranges: [] }
const REPLICA = { [LABEL.replica]: 'shop/db/1' }
const STOPPED = { State: 'exited' } as const
const relayOf = (owner: string) =>
  container('relay', { [LABEL.helper]: 'relay', [LABEL.owner]: owner })

const openOldHost = async (...more: ContainerSummary[]) => {
  const { docker, state } = createFakeEngine([
    container('router', { [LABEL.helper]: 'router' }),
    container('tunnel', { [LABEL.helper]: 'tunnel' }),
    container('holder', { [LABEL.helper]: 'ports', [LABEL.ports]: '{}' }),
    container('replica', REPLICA, ELSEWHERE),
    ...more,
  ])
  await ensureHostNetwork(docker, { subnet: OUTDATED_SUBNET })
  const startAgent = async (options: Options = {}) => {
    const net = await ensureHostNetwork(docker, { readSaved: async () => saved })
    if (net.subnet !== OUTDATED_SUBNET) return net
    const node = { id: 'self', image: 'serfnode' }
    return migrateHostNetwork(docker, net, { node, hasJoined: false, saved, ...options })
  }
  return { docker, state, startAgent }
}

describe('the network `serfnode` of version 1.1.0', () => {
  test('is replaced at the cost of its helpers only, wherever an agent is killed', async () => {
    for (let calls = 0, wasKilled = true; wasKilled; calls++) {
      const { docker, state, startAgent } = await openOldHost(
        container('backup', NODE, STOPPED),
        container('plain-node', NODE, ELSEWHERE),
        relayOf('backup'),
      )
      state.callsLeft = calls
      wasKilled = await startAgent().then(
        () => false,
        () => true,
      )
      state.callsLeft = Number.POSITIVE_INFINITY
      assert.equal((await startAgent()).subnet, '10.207.240.0/20')
      assert.equal(await readEngineHostId(docker), saved.id)
      assert.equal(state.hasPortTable, false)
      assert.deepEqual(
        state.containers.map(({ Id }) => Id),
        ['self', 'router', 'replica', 'backup', 'plain-node'],
      )
    }
  })

  test('is replaced without records only if nothing runs that needs them', async () => {
    const isReplaced = async (kept: string, records: Options['saved']): Promise<boolean> => {
      const { state, startAgent } = await openOldHost()
      state.containers = state.containers.filter(({ Id }) => ['self', kept].includes(Id))
      return (await startAgent({ saved: records })).subnet !== OUTDATED_SUBNET
    }
    const empty = { ...saved, projects: 0 }
    assert.equal(await isReplaced('tunnel', undefined), true)
    assert.equal(await isReplaced('router', empty), true)
    assert.equal(await isReplaced('replica', empty), false)
    assert.equal(await isReplaced('holder', empty), false)
  })

  test('is left alone while the previous node runs, even off the network', async () => {
    const { state, startAgent } = await openOldHost(container('previous', NODE, ELSEWHERE))
    const before = structuredClone(state)
    await assert.rejects(startAgent(), /waiting for the node previous to stop/)
    assert.deepEqual(state, before)
  })

  const onlyThere = { ...STOPPED, HostConfig: { NetworkMode: 'serfnode' } }
  const obstacles: [string, ContainerSummary[], Options, RegExp][] = [
    ['a legacy replica', [container('db', REPLICA)], {}, /`up` for shop/],
    ["a user's stopped container", [container('mine', {}, STOPPED)], {}, /container mine off/],
    ['a node that is no host', [container('plain-node', NODE)], {}, /container plain-node off/],
    ['a node that was created on it', [container('old', NODE, onlyThere)], {}, /container old off/],
    ["this node's relay", [relayOf('self')], {}, /container relay off/],
    [
      'a second node',
      [container('self', NODE), container('second', NODE, ELSEWHERE)],
      {},
      /stop the second node/,
    ],
    [
      'a node that already uses it',
      [],
      { hasJoined: true },
      /it, run on that host: docker restart/,
    ],
    ['a node without records', [], { saved: undefined }, /lists all projects/],
    [
      'a node that knows no project',
      [],
      { saved: { ...saved, projects: 0 } },
      /lists all projects/,
    ],
  ]
  for (const [obstacle, containers, options, advice] of obstacles) {
    test(`stays untouched, with a warning, for ${obstacle}`, async () => {
      const { state, startAgent } = await openOldHost(...containers)
      const before = structuredClone(state)
      assert.match((await startAgent(options)).problem ?? '', advice)
      assert.deepEqual(state, before)
    })
  }

  test('is used again, with a warning, if the engine refuses to remove it', async () => {
    const { state, startAgent } = await openOldHost()
    state.isMiscounting = true
    const { subnet, problem = '' } = await startAgent()
    assert.equal(subnet, OUTDATED_SUBNET)
    assert.match(problem, /restart Docker.*active endpoints/)
  })
})
