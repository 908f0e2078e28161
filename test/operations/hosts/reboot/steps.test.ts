import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { REBOOT_LABELS, remainingRebootMs } from '../../../../src/spec/settings/reboot-labels.ts'
import { type Call, failEachCall, runWatched, type Watch } from '../../../support/failing-calls.ts'
import { GONE, LEFT } from '../placements.ts'
import { createRebootingCluster, H1, refusing } from './rebooting-cluster.ts'

const rebooting = (options: object) => (watch: Watch) => {
  const cluster = createRebootingCluster(watch)
  return { ...cluster, run: () => cluster.reboot(options) }
}

/** The calls that change something. A label that is removed has a minus. */
const listChanges = (calls: readonly Call[]): string[] =>
  calls.flatMap(({ name, args }) => {
    if (/^(read|await|simulate|inspect|is|require)/.test(name)) return []
    const { labels } = (args[1] ?? {}) as { labels?: object }
    if (!labels)
      return [name, ...args.map((each) => JSON.stringify(each))].join(' ').replaceAll('"', '')
    const keys = Object.entries(labels).map(([key, value]) => `${value ? '' : '-'}${key.slice(19)}`)
    return `label ${args[0]} ${keys.join(' ')}`
  })

describe('the steps of a reboot', () => {
  test('are noted before they are taken, and the last copy follows the stop', async () => {
    const { calls, error, said, hosts } = await runWatched(rebooting(H1))
    assert.ifError(error)
    assert.deepEqual(listChanges(calls), [
      'label h1 until',
      'label h1 boot drained',
      'drain h1 {drained:true}',
      'moveService {service:shop/queue,to:h2,from:h1}',
      'copyVolumes h1',
      'label h1 stopped.shop/db.1',
      'stopReplicas h1 [shop/db.1]',
      'copyVolumes h1',
      'label h1 until',
      'sendReboot h1 stand-in',
      'label h1 until',
      'updateHost h1 {drained:false}',
      'startReplicas h1 [shop/db.1] 600000',
      'label h1 -boot -drained -stopped.shop/db.1 done',
      'label h1 -until',
      'rebalance',
      'label h1 -done',
    ])
    assert.equal(said.out, 'h1 is rebooted\n')
    assert.doesNotMatch(said.err, /this machine/)
    assert.deepEqual(hosts.h1.labels, { disk: 'ssd' })
  })

  test('neither stop nor start anything on a host without data', async () => {
    const { calls } = await runWatched(rebooting({ hosts: ['h2'] }))
    assert.deepEqual(
      listChanges(calls).filter((line) => !/^(label|update)/.test(line)),
      ['drain h2 {drained:true}', 'copyVolumes h2', 'sendReboot h2 stand-in', 'rebalance'],
    )
  })

  test('do no harm and claim nothing false whichever call fails, and a repetition finishes', async () => {
    const good = await failEachCall(rebooting({}), async (run) => {
      const { hosts, said, harm, rebooted, error, calls } = run
      const booted = Object.entries(hosts).flatMap(([id, { boots }]) => (boots > 0 ? id : []))
      const claimed = said.out.match(/h\d(?= is rebooted)/g) ?? []
      assert.deepEqual(
        claimed.filter((id) => !booted.includes(id)),
        [],
      )
      const isOut = run.leftovers().some((each) => /drained|stopped/.test(each))
      if (isOut) assert.match(said.err, /is not finished.*to go on.*--cancel/s)
      if (error) {
        for (let round = 0; round < 10; round++) run.passTime()
        await run.reboot()
      }
      assert.deepEqual([harm, run.leftovers()], [[], []])
      assert.ok(Object.values(hosts).every(({ boots, phases }) => boots > 0 && phases.length < 2))
      // These two failures leave no note of which hosts are done.
      const failed = calls.findIndex(({ hasFailed }) => hasFailed)
      const isForgetting = calls.slice(0, failed).some(({ name }) => name === 'rebalance')
      if (calls[failed]?.name !== 'sendReboot' && !isForgetting) assert.equal(rebooted.length, 3)
    })
    assert.deepEqual(good.rebooted, ['h2', 'h1', 'h3'])
  })

  test('end the pause at once if a step before the reboot fails', async () => {
    for (const action of ['drain', 'moveService', 'copyVolumes', 'stopReplicas', 'sendReboot']) {
      const { actions, failure, leftovers, said } = createRebootingCluster()
      Object.assign(actions, { [action]: refusing('not now') })
      assert.equal(await failure(H1), 'not now')
      assert.deepEqual(leftovers(), [])
      assert.match(
        said.err,
        /\nh1 is in service\nto go on: serfnode host reboot h1 --command stand-in\n$/,
      )
    }
  })

  test('keep what a user has drained or stopped', async () => {
    const { hosts, replicas, reboot, leftovers, actions } = createRebootingCluster()
    hosts.h1.isDrained = true
    replicas['db']!.state = 'stopped'
    actions.drain = async (_, update) => assert.deepEqual(update, {})
    await reboot(H1)
    assert.deepEqual(leftovers(), ['h1 is drained', 'db is stopped'])
  })

  test('stop only what has data on that host, also if its move left it there', async () => {
    const { replicas, actions, reboot, said, harm } = createRebootingCluster()
    replicas['web'] = { host: 'h1', state: 'running', view: { stuck_code: 'other' } }
    replicas['twin'] = { host: 'h2', state: 'running', view: { service: 'db', number: 2 } }
    actions.moveService = async () => {}
    await reboot(H1)
    assert.match(said.err, /^stopping shop\/db\.1, shop\/queue\.1$/m)
    assert.deepEqual(harm, ['web went down with h1'])
  })

  test('wait for a job that runs on that host, and for no other', async () => {
    const { replicas, failure, rebooted } = createRebootingCluster()
    replicas['report'] = { host: 'h1', state: 'running', view: { run: {} } }
    assert.equal(await failure(H1), 'h1 is still at work: the job shop/report runs')
    assert.equal(await failure({ hosts: ['h2'] }), '')
    replicas['report'].state = 'completed'
    assert.deepEqual([await failure(H1), rebooted], ['', ['h2', 'h1']])
  })

  test('hold back alerts for as long as the host may take, and say if the command ends with it', async () => {
    const { hosts, actions, after, reboot, said } = createRebootingCluster()
    let quietMs = 0
    actions.isOwnMachine = async (id) => id === 'h1'
    after('sendReboot', () => {
      quietMs = remainingRebootMs(hosts.h1.labels, Date.now())
    })
    await reboot({ ...H1, timeout: 3_600_000 })
    assert.ok(quietMs > 3_000_000)
    assert.match(said.err, /this machine reboots now/)
  })
})

describe('a reboot stops', () => {
  test('at a host that does not shut down, or does not come back', async () => {
    for (const [phase, reason] of [
      ['ordered', 'has not shut down yet'],
      ['off', 'is away'],
    ] as const) {
      const { hosts, after, failure, rebooted, said } = createRebootingCluster()
      after('sendReboot', () => {
        hosts.h2.phases = Array(100).fill(phase)
      })
      assert.equal(await failure(), `h2 has not rebooted in time: h2 ${reason}`)
      assert.deepEqual([rebooted, said.out], [['h2'], ''])
      assert.match(said.err, /h2 is not finished: it stays drained\nnot rebooted yet: h1, h3\n/)
    }
  })

  test('at a host whose note of the reboot is gone', async () => {
    const { hosts, after, failure } = createRebootingCluster()
    after('sendReboot', () => delete hosts.h1.labels[REBOOT_LABELS.boot])
    assert.match(await failure(H1), /the record of h1 has no reboot/)
  })

  test('if the cluster does not recover, and later skips the host that is done', async () => {
    const { view, after, failure, rebooted, said } = createRebootingCluster()
    after('sendReboot', () => {
      view['problems'] = [{ kind: 'crash-loop', title: 'db crashes' }]
    })
    assert.equal(await failure(), 'h2 is back, but the cluster has not recovered: db crashes')
    assert.equal(await failure(), 'no host is rebooted while db crashes')
    delete view['problems']
    assert.deepEqual([await failure(), rebooted], ['', ['h2', 'h1', 'h3']])
    assert.match(said.err, /^h2 was rebooted by an earlier command\n/)
  })

  test('if another host is lost while the user is asked', async () => {
    const { hosts, after, failure, leftovers } = createRebootingCluster()
    after('requireRebootable', () => {
      hosts.h3.view = GONE
    })
    assert.equal(await failure(H1), 'h1 cannot be spared: h3 is unreachable')
    assert.deepEqual(leftovers(), [])
  })

  test('if another host is lost while this one hands over its data', async () => {
    const { hosts, after, failure, rebooted, leftovers } = createRebootingCluster()
    after('stopReplicas', () => {
      hosts.h3.view = GONE
    })
    assert.equal(await failure(H1), 'h1 cannot be spared: h3 is unreachable')
    assert.deepEqual([rebooted, leftovers()], [[], []])
  })
})

describe('a reboot changes nothing', () => {
  const refusal = async (
    arrange: (cluster: ReturnType<typeof createRebootingCluster>) => unknown,
    options = {},
  ) => {
    const { calls, error, said } = await runWatched((watch) => {
      const cluster = rebooting(options)(watch)
      arrange(cluster)
      return cluster
    })
    assert.deepEqual(listChanges(calls), [])
    return `${error ?? said.out}`
  }

  test('in a dry run, or without consent', async () => {
    assert.match(await refusal(() => {}, { dryRun: true }), /^1\. h2\n.*2\. h1\n.*3\. h3\n/s)
    assert.match(await refusal(() => {}, { yes: false }), /h2, h1, h3 will be rebooted in turn/)
  })

  test('if a host cannot be rebooted', async () => {
    const unfit = { requireRebootable: refusing('no program') }
    assert.match(
      await refusal(({ actions }) => Object.assign(actions, unfit), H1),
      /h1 cannot be rebooted/,
    )
  })

  test('if a service needs its member, unless that outage is allowed', async () => {
    const withMembers = ({ replicas }: ReturnType<typeof createRebootingCluster>) => {
      for (const host of ['h1', 'h2'])
        replicas[host] = { host, state: 'running', view: { service: 'pg', members_needed: 3 } }
    }
    assert.match(await refusal(withMembers), /shop\/pg needs its member on h2/)
    assert.match(await refusal(withMembers, { allowOutage: true, dryRun: true }), /^1\. h2/)
  })

  test('for a named host that has left, which the others do not wait for', async () => {
    const left = { view: LEFT }
    const leave = ({ hosts }: { hosts: { h2: object } }) => Object.assign(hosts.h2, left)
    assert.match(await refusal(leave, { hosts: ['h2'] }), /h2 has left the cluster/)
    assert.match(await refusal(leave, { dryRun: true }), /^1\. h1/)
  })
})
