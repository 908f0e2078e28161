import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { requireHost } from '../../../src/connect/nodes/find-host.ts'
import { CommandError } from '../../../src/lib/command-error.ts'
import type { KeptData } from '../../../src/operations/hosts/leave/kept-data.ts'
import { leaveCluster } from '../../../src/operations/hosts/leave/leave-cluster.ts'
import { dropHost, isEngineOf } from '../../../src/operations/hosts/leave/leave-named-host.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { lose } from '../../policies/custody/promoting.ts'
import {
  FAILOVER,
  simulateCustody,
  withData,
  withStandby,
} from '../../policies/custody/simulated-custody.ts'
import { down } from '../../policies/simulated-policies.ts'
import { commandsOn } from './simulated-commands.ts'

describe('leave', () => {
  test('takes three hosts down in turn, and the last has every row', async (t) => {
    const sim = await simulateCustody({ db: withStandby({ failover: FAILOVER }) })
    for (const question of [/db will move/, /db will move/, /last host.*db will stop/]) {
      const [id = ''] = sim.where('db')
      const host = await commandsOn(t, sim, id)
      await host.refuses('leave', question)
      assert.doesNotMatch(await host.succeed('leave --yes'), /stays (listed|with)|no replica moves/)
      assert.deepEqual([host.containers(), sim.rows(sim.where('db')[0]!) & 1n], [[], 1n])
      await sim.run(2_000)
      await lose(sim, id)
    }
  })

  test('keeps the host if a move fails, and finishes one that a killed command has begun', async (t) => {
    const sim = await simulateCustody({ db: withData() }, { hosts: 2 })
    const host = await commandsOn(t, sim, 'h1')
    const repair = sim.inject('full disk', 'h2')
    await host.refuses(
      'leave --yes',
      /shop\/db cannot move off h1, so the host is drained but not removed/,
    )
    repair()
    await sim.run(10_000)
    sim.move('h1', 'h2')
    await host.succeed('leave --yes')
    assert.deepEqual(sim.where('db'), ['h2'])
  })

  test('stops a pinned service only with consent', async (t) => {
    const constraints = [{ key: 'node.hostname', is: true, value: 'h1' }]
    const host = await commandsOn(
      t,
      await simulateCustody({ db: withData(['data'], {}, { constraints }) }),
      'h1',
    )
    await host.refuses('leave', /shop\/db will stop on h1/)
    assert.match(
      await host.succeed('leave --yes'),
      /stays listed, so that no service starts without data;/,
    )
  })

  test('does not ask a script whose project is down, and says that its data is still needed', async (t) => {
    const sim = await simulateCustody({ db: withData() })
    down(sim)
    await sim.run(5_000)
    assert.match(await (await commandsOn(t, sim, 'h1')).succeed('leave'), /stays listed/)
  })

  test("asks before it takes away the copy of a dead host's data, and refuses without a live host", async (t) => {
    const sim = await simulateCustody({ db: withStandby() })
    const host = await commandsOn(t, sim, 'h2')
    await lose(sim, 'h1')
    await host.refuses('leave h2', /can then no longer be promoted/)
    await lose(sim, 'h3')
    await host.refuses('leave --yes', /no other host is up.*host rm h1/s)
  })

  test('drops a host from the list only if it keeps nothing that a service would miss', async (t) => {
    const sim = await simulateCustody({ db: withStandby() }, { hosts: 4 })
    await lose(sim, 'h1', 'h2', 'h3')
    const { context, hostIds } = await commandsOn(t, sim, 'h4')
    const drop = async (id: string, kept: KeptData[] = []) =>
      dropHost(await requireHost(context()), id, { type: 'drained', kept }, context())
    await drop('h1')
    await drop('h2')
    await drop('h3', [{ type: 'folder', name: '/srv/serfnode/blog', content: '' }])
    assert.equal(hostIds(), 'h1 h2 h3 h4')
    await drop('h3')
    assert.equal(hostIds(), 'h1 h2 h4')
  })

  test('moves the data of a stopped service too, which only host rm then starts', async (t) => {
    const sim = await simulateCustody({ db: withData() }, { hosts: 2 })
    sim.host('h1').containers.get('shop/db/1')!.isStopped = true
    sim.host('h1').wakeAt = 0
    await sim.run(3_000)
    assert.doesNotMatch(
      await (await commandsOn(t, sim, 'h1')).succeed('leave --yes'),
      /stays listed/,
    )
    assert.deepEqual(sim.having(), ['h2'])
    await lose(sim, 'h1')
    const { context, succeed } = await commandsOn(t, sim, 'h2')
    const { stopped } = await dropHost(
      await requireHost(context()),
      'h1',
      { type: 'drained', kept: [] },
      context(),
    )
    await sim.run(5_000)
    assert.deepEqual([stopped, sim.where('db')], [['shop/db'], []])
    assert.match(await succeed('host rm h1 --promote --yes'), /will not stay stopped/)
    assert.deepEqual(sim.where('db'), ['h2'])
  })

  test('names the way for a host without a login, and tells another machine from it', async (t) => {
    const host = createStockedHost(t)
    await host.startNode()
    host.placement['hosts'] = [hostView('h1'), hostView('h2')]
    await host.refuses('leave h2 --yes', /no ssh login.*serfnode -H ssh:\/\/USER@ADDRESS leave/s)
    const matches = (id: string) => isEngineOf(host.docker, hostView(id), host.context().signal)
    assert.deepEqual([await matches('h1'), await matches('h2')], [true, false])
  })

  test('asks before it removes the replicas of a named host whose node does not start', async (t) => {
    const host = createStockedHost(t)
    await host.docker.stopContainer(await host.startNode(), { timeoutS: 0 })
    host.docker.startContainer = () => Promise.reject(new CommandError('failed', 'no space'))
    const consent = (consequence: string) => Promise.reject(new Error(consequence))
    await assert.rejects(
      leaveCluster(host.docker, { consent, isNamed: true }, host.context()),
      /without a handover/,
    )
    assert.equal(host.containers().length, 1)
  })

  test('removes helpers, one-offs and the state under any name, and lists the data', async (t) => {
    const host = createStockedHost(t)
    await host.run(
      'node',
      { [LABEL.image]: '1.18.0' },
      { Env: ['SERFNODE_HOST=1'], mounts: ['state:/var/lib/serfnode'] },
    )
    await host.oneOff('shop/web')
    for (const purpose of ['lock', 'copy', 'cli'])
      await host.run(purpose, { [LABEL.helper]: purpose })
    await host.run('relay', { [LABEL.helper]: 'relay', [LABEL.owner]: await host.run('mine') })
    const id = '20270115-020011-ab12'
    for (const name of [
      'data',
      `data.stage-${id}`,
      `gone.stage-${id}`,
      `data.standby-${id}`,
      'unrelated',
    ])
      await host.docker.createVolume(name)
    host.placement['volumes'] = [{ name: 'data', host: 'h1', project: 'shop', service: 'db' }]
    const said = await host.succeed('leave --yes')
    // With `/alias`, the command itself runs in the helper `cli`.
    assert.deepEqual(host.containers().sort(), ['cli', 'mine', 'relay'])
    assert.deepEqual(host.volumes().sort(), [
      'data',
      `data.standby-${id}`,
      `gone.stage-${id}`,
      'unrelated',
    ])
    assert.match(
      said,
      /volume data: the data of shop\/db\n.*: a standby copy of shop\/db\n.*docker volume prune/s,
    )
    assert.doesNotMatch(said, /unrelated/)
  })
})
