import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { formatRemovalAdvice } from '../../../src/cli/output/problems.ts'
import { renderPlacement } from '../../../src/cli/output/replica-table.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { listUnready } from '../../../src/operations/hosts/lost/await-recovery.ts'
import { findLostHost } from '../../../src/operations/hosts/lost/forget-host.ts'
import {
  findWorsening,
  inheritedLabels,
  planRemoval,
} from '../../../src/operations/hosts/lost/plan-removal.ts'
import { assertDockerState, checkEngine } from '../../../src/operations/hosts/lost/replacement.ts'
import { UPGRADE_LABEL } from '../../../src/spec/versions/upgrade-grace.ts'
import { diagnoseCluster } from '../../../src/views/diagnosis/cluster-diagnosis.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { findVolume, lose, placementOf } from '../../policies/custody/promoting.ts'
import {
  FAILOVER,
  simulateCustody,
  withData,
  withStandby,
} from '../../policies/custody/simulated-custody.ts'
import { down } from '../../policies/simulated-policies.ts'
import { commandsOn } from './simulated-commands.ts'

const [db, queue, cache] = [withStandby(), withStandby({}, ['queue']), withData(['cache'])]

const loseFirst = async (t: TestContext, ...args: Parameters<typeof simulateCustody>) => {
  const sim = await simulateCustody(...args)
  await sim.run(10_000)
  await lose(sim, 'h1')
  sim.ledger.acknowledged.clear()
  const running = async (): Promise<string> => {
    await sim.run(10_000)
    return Object.keys(args[0])
      .filter((name) => sim.where(name).length > 0)
      .join(' ')
  }
  return { sim, running, ...(await commandsOn(t, sim, 'h2')) }
}

describe('host rm of a dead host', () => {
  for (const hosts of [2, 3])
    test(`of ${hosts} asks once, promotes all copies, and returns when the services run`, async (t) => {
      const { sim, agree, hostIds } = await loseFirst(t, { db, queue }, { hosts })
      const { code, text, questions } = await agree('host rm h1')
      assert.deepEqual([code, questions], [0, 1], text)
      assert.match(text, /shop\/db will start on h2 with the copy of data .* old, and without what/)
      assert.ok(placementOf(sim).replicas.every(({ ready }) => ready))
      assert.notEqual(sim.rows('h2') & sim.rows('h1'), 0n)
      assert.doesNotMatch(hostIds(), /h1/)
    })

  test('leaves a service without a copy waiting, until the advice is followed', async (t) => {
    const { agree, succeed, running } = await loseFirst(t, { db, cache })
    const { code, text } = await agree('host rm h1')
    assert.match(text, /shop\/cache has no copy of cache, and will wait.*backup restore/s)
    assert.deepEqual([code, await running()], [1, 'db'], text)
    await succeed(`${/ (volume forget \w+)/.exec(text)?.[1]} --yes`)
    assert.equal(await running(), 'db cache')
  })

  test('does not wait for a broken project that had nothing on that host', async (t) => {
    const { sim } = await loseFirst(t, { db })
    const view = placementOf(sim)
    const waiting = { ...view.replicas[0]!, ready: false, moving: false }
    const placement = { ...view, replicas: [waiting, { ...waiting, project: 'blog', host: 'h3' }] }
    const plan = { placement, lost: findLostHost(view, 'h1', ''), effects: [], promotions: [] }
    assert.deepEqual(
      listUnready(placement, plan).map(({ subject }) => subject),
      ['shop/db.1'],
    )
  })

  test('changes nothing in a dry run, or without an answer', async (t) => {
    const { command, refuses, running } = await loseFirst(t, { db, cache })
    const { effects } = JSON.parse((await command('host rm h1 --dry-run --json')).stdout)
    assert.deepEqual(
      [effects[0].type, effects[0].copy.host, effects[1].type],
      ['promote', 'h2', 'wait'],
    )
    await refuses('host rm h1', /to confirm: serfnode host rm h1 --promote --yes/)
    await refuses('host rm h1 --json --yes', /needs --dry-run/)
    await refuses('host rm h1 --docker --yes', /need --replace/)
    await refuses('host rm h3 --yes', /h3 is up/)
    await refuses('host rm h1 --replace a@b@c --yes', /expected \[USER@\]HOST/)
    assert.equal(await running(), '')
  })

  test('with --yes alone leaves the choice of the copy to a script', async (t) => {
    const { sim, succeed, refuses, running } = await loseFirst(t, { db, queue })
    assert.match(await succeed('host rm h1 --yes'), /--yes alone promotes no copy/)
    assert.equal(await running(), '')
    await succeed('promote queue --yes')
    await refuses('host rm h1', /to finish an earlier removal: serfnode promote shop\/db\n/)
    await succeed(`promote db --yes --copy ${findVolume(sim, 'h2', 'data.standby')}`)
    assert.equal(await running(), 'db queue')
  })

  test('starts nothing if a copy would not take over', async (t) => {
    const { succeed, refuses, running } = await loseFirst(t, { db, cache })
    await succeed('host drain h2')
    await refuses(
      'host rm h1 --promote --yes',
      /h2 is drained; .*: serfnode host undrain h2\n.*nothing was changed/s,
    )
    assert.equal(await running(), '')
    await succeed('host rm h1 --no-promote --yes')
    assert.equal(await running(), '')
  })

  test('starts nothing empty if a promotion fails, and goes on when it is repeated', async (t) => {
    const { hooks, refuses, running } = await loseFirst(t, { db, queue, cache })
    let count = 0
    hooks.beforeChange = () => assert.notEqual(++count, 2, 'no space')
    await refuses(
      'host rm h1 --promote --yes',
      /h1 is not removed: promoted shop\/\w+, but not shop\/\w+: no space/,
    )
    assert.match(await running(), /^(db|queue)$/)
    await refuses('host rm h1 --promote --yes', /h1 is removed, but these do not run: shop\/cache/)
    assert.equal(await running(), 'db queue')
  })

  test('leaves a host alone that comes back during the question', async (t) => {
    const { sim, agree } = await loseFirst(t, { db })
    const { text } = await agree('host rm h1', () => {
      sim.boot('h1')
      return sim.servesOn('h1')
    })
    assert.match(text, /h1 is not removed: h1 has come back/)
  })

  test('stops if the copy is deleted during the question', async (t) => {
    const { sim, agree, running } = await loseFirst(t, { db })
    const { text } = await agree('host rm h1', () => {
      sim.host('h2').data.clear()
      sim.host('h2').wakeAt = 0
      return sim.run(3_000)
    })
    assert.match(text, /the plan has changed: shop\/db has no copy of data, and will wait/)
    assert.equal(await running(), '')
  })

  test('removes the host first where only that makes a majority', async (t) => {
    const { sim, succeed, running } = await loseFirst(t, {
      db: withStandby({ failover: FAILOVER }),
    })
    await lose(sim, 'h3')
    assert.match(await succeed('host rm h1 --promote --yes'), /needs a majority/)
    assert.equal(await running(), 'db')
  })

  test('does the same for on_cut: majority on two hosts', async (t) => {
    const single = { ...db, placement: { ...db.placement, is_once: true } }
    const { succeed, running } = await loseFirst(t, { db: single }, { hosts: 2 })
    assert.match(await succeed('host rm h1 --promote --yes'), /needs a majority/)
    assert.equal(await running(), 'db')
  })

  test('names a pinned service beforehand, and fails because it does not run', async (t) => {
    const constraints = [{ key: 'node.hostname', is: true, value: 'h1' }]
    const { refuses } = await loseFirst(t, { db, gpu: withData(['gpu'], {}, { constraints }) })
    await refuses(
      'host rm h1 --promote --yes',
      /gpu cannot run on any other host.*h1 is removed, but these do not run: shop\/gpu.1\n/s,
    )
  })

  test('says what becomes of a project that is down', async (t) => {
    const sim = await simulateCustody({ db, cache })
    down(sim)
    await sim.run(10_000)
    await lose(sim, 'h1')
    const said = await (await commandsOn(t, sim, 'h2')).succeed('host rm h1 --promote --yes')
    assert.match(
      said,
      /shop\/db has a copy, and will wait after its next up.*shop\/cache has no copy of cache, and will wait/s,
    )
  })

  test('plans for data folders and unfinished moves, and takes an older copy for worse', async (t) => {
    const placement = placementOf((await loseFirst(t, { db })).sim)
    const plan = (custody: object, services: object[] = []) =>
      planRemoval(
        {
          placement: { ...placement, custody: { ...placement.custody!, ...custody } },
          services: services as never,
        },
        placement.hosts[0]!,
        true,
      )
    const mounts = ['/srv/uploads', '/var/run/docker.sock'].map((source) => ({
      source,
      is_data: true,
      hosts: ['h1'],
    }))
    assert.deepEqual(plan({}, [{ project: 'blog', name: 'web', mounts }]).slice(1), [
      { type: 'lose-folder', services: ['blog/web'], data: ['/srv/uploads'] },
    ])
    const handovers = [{ from: 'h3', to: 'h1', volumes: ['data'], kept: [] }]
    assert.deepEqual(
      plan({ handovers }).map(({ type }) => type),
      ['return'],
    )
    const [copy] = placement.custody!.copies!
    const [newestIsAway] = plan({
      copies: [
        { ...copy, to: 'away' },
        { ...copy, taken: '1960' },
      ],
    })
    assert.equal(newestIsAway?.type, 'wait')
    const older = plan({ copies: [{ ...placement.custody!.copies![0], taken: '1960' }] })
    assert.deepEqual(
      [findWorsening(plan({}), older), findWorsening(older, plan({}))],
      [older[0], undefined],
    )
  })

  test('refuses a host whose node is being replaced', async (t) => {
    const placement = placementOf((await loseFirst(t, { db })).sim)
    const labels = { [UPGRADE_LABEL]: new Date(Date.now() + 200_000).toISOString() }
    const host = { ...placement.hosts[0]!, labels }
    assert.throws(
      () => findLostHost({ ...placement, hosts: [host] }, 'h1', 'serfnode'),
      /being upgraded/,
    )
    assert.deepEqual(inheritedLabels(host), {})
  })

  test('takes no machine with its disk for a replacement, and passes on no login', async (t) => {
    const placement = placementOf((await loseFirst(t, { db })).sim)
    const lost = { ...placement.hosts[0]!, labels: { disk: 'ssd', 'serfnode.ssh': 'root@h1' } }
    assert.deepEqual(inheritedLabels(lost), { disk: 'ssd' })
    const machine = createStockedHost(t)
    const check = () =>
      checkEngine({ ...machine, at: 'new' }, { placement, lost }, machine.context())
    await machine.startNode()
    await assert.rejects(check, /still is h1/)
    machine.placement['self'] = 'other'
    assert.equal(await check(), undefined)
    await machine.docker.createVolume('data')
    await assert.rejects(check, /still has the volume data/)
    machine.placement['self'] = 'h3'
    await assert.rejects(check, /still has the volume data/)
  })

  test('takes no replacement whose engine it cannot look into, and installs Docker only on request', () => {
    assert.throws(
      () => assertDockerState({ at: 'new', docker: 'unusable' }, true, ''),
      /cannot see/,
    )
    assert.throws(
      () => assertDockerState({ at: 'new', docker: 'missing' }, false, ''),
      /is missing/,
    )
    assertDockerState({ at: 'new', docker: 'missing' }, true, '')
  })

  test('is named by the diagnosis and by ps, except in a minority', async (t) => {
    const { sim } = await loseFirst(t, { db })
    const diagnose = () =>
      diagnoseCluster({ placement: placementOf(sim), services: [], members: [], clock: 0 })
    assert.match(`${diagnose()[0]?.advice}`, /not just rebooting.*: serfnode host rm h1$/)
    assert.match(
      formatRemovalAdvice(diagnose()[0]!, placementOf(sim).hosts, 'serfnode -c shop'),
      /: serfnode -c shop host rm h1\n/,
    )
    const placement = { ...placementOf(sim), problems: diagnose() }
    const screen = createScreen({} as never, {})
    assert.match(
      renderPlacement(placement, { hosts: placement.hosts, members: [] }, screen, 0),
      /^h1 +unreachable.*: h1 is unreachable/ms,
    )
    await lose(sim, 'h3')
    assert.doesNotMatch(JSON.stringify(diagnose()), /host rm/)
  })
})

describe('promote with several services', () => {
  test('asks once, and promotes a shared volume once', async (t) => {
    const { agree, running } = await loseFirst(t, { db, backup: db, queue })
    const { code, text, questions } = await agree('promote db backup queue')
    assert.deepEqual([code, questions, await running()], [0, 1, 'db backup queue'], text)
  })

  test('changes nothing if the last has no copy', async (t) => {
    const { refuses, running } = await loseFirst(t, { db, cache })
    await refuses('promote db cache --yes', /shop\/cache has no complete copy/)
    assert.equal(await running(), '')
  })
})
