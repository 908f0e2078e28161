import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { REBOOT_LABELS } from '../../../../src/spec/settings/reboot-labels.ts'
import { GONE } from '../placements.ts'
import { createRebootingCluster, H1, refusing } from './rebooting-cluster.ts'

describe('an interrupted reboot', () => {
  const interrupted = async (action: 'stopReplicas' | 'sendReboot' | 'drain') => {
    const cluster = createRebootingCluster()
    await cluster.interruptAfter(action)
    assert.match(cluster.said.err, /h1 is not finished: it may be drained.*--cancel\n$/s)
    assert.ok(cluster.leftovers().includes('h1 is drained'))
    return cluster
  }

  test('goes on in a healthy cluster without another pause', async () => {
    const { reboot, rebooted, harm, leftovers, said } = await interrupted('stopReplicas')
    await reboot({ hosts: ['h2'] })
    assert.deepEqual([rebooted, harm, leftovers()], [['h1', 'h2'], [], []])
    assert.doesNotMatch(said.err, /stopping shop\/db/)
  })

  test('checks the health of the cluster again, and ends the pause instead', async () => {
    for (const [trouble, reason] of [
      [{ host: GONE }, 'h2 is unreachable'],
      [{ replica: { ready: false } }, 'shop/files.1 is not ready'],
      [{ problems: [{ kind: 'partition', title: 'h2 is cut off' }] }, 'h2 is cut off'],
    ] as [{ host?: object; replica?: object; problems?: object }, string][]) {
      const { hosts, replicas, view, failure, rebooted, leftovers } =
        await interrupted('stopReplicas')
      hosts.h2.view = trouble.host ?? {}
      replicas['files']!.view = trouble.replica ?? {}
      view['problems'] = trouble.problems
      assert.match(await failure({ hosts: [] }), RegExp(`^h1 cannot be spared: ${reason}`))
      assert.deepEqual([rebooted, leftovers()], [[], []])
    }
  })

  test('begins its turn anew if the trouble comes from its own pause', async () => {
    const { replicas, after, reboot, rebooted, harm, leftovers } = await interrupted('stopReplicas')
    replicas['files']!.view = { ready: false }
    after('startReplicas', () => delete replicas['files']!.view)
    await reboot(H1)
    assert.deepEqual([rebooted, harm, leftovers()], [['h1'], [], []])
  })

  test('checks again that the host can be rebooted', async () => {
    const { actions, failure, rebooted } = await interrupted('drain')
    actions.requireRebootable = refusing('its Docker would not start')
    assert.deepEqual(
      [await failure(H1), rebooted],
      ['h1 cannot be rebooted: its Docker would not start', []],
    )
  })

  test('refuses at once another host that cannot be rebooted', async () => {
    const { actions, failure, leftovers } = await interrupted('drain')
    actions.requireRebootable = refusing('no program')
    assert.equal(await failure(), 'h2 cannot be rebooted: no program')
    assert.ok(leftovers().includes('h1 is drained'))
  })

  test('does not go on through a node that its cluster excludes', async () => {
    const { view, failure, rebooted } = await interrupted('drain')
    view['excluded'] = 'h3 was removed'
    assert.deepEqual(
      [await failure(H1), rebooted],
      ['no host is rebooted while h3 was removed', []],
    )
  })

  test('waits for a host that is down, and does not reboot it twice', async () => {
    const { passTime, reboot, rebooted, harm, leftovers } = await interrupted('sendReboot')
    passTime()
    passTime()
    await reboot()
    assert.deepEqual([rebooted, harm, leftovers()], [['h1', 'h2', 'h3'], [], []])
  })

  test('ends the pause of a host that is back, and reboots no other while one is lost', async () => {
    const { hosts, failure, rebooted, leftovers } = await interrupted('sendReboot')
    Object.assign(hosts.h1, { boots: 1, phases: [] })
    hosts.h2.view = GONE
    assert.equal(
      await failure(),
      'h1 is back, but the cluster has not recovered: h2 is unreachable',
    )
    assert.deepEqual([rebooted, leftovers()], [['h1'], ['h1 done']])
  })

  test('is undone by --cancel, unless the host is away', async () => {
    const { hosts, cancel, said, leftovers } = await interrupted('stopReplicas')
    hosts.h2.labels[REBOOT_LABELS.done] = new Date().toISOString()
    hosts.h1.view = GONE
    await assert.rejects(cancel(), /h1 is unreachable/)
    hosts.h1.view = {}
    await cancel()
    assert.deepEqual([said.out, leftovers()], ['h1 is back in service\n', []])
    await cancel()
    assert.equal(said.out, 'no host is out of service for a reboot\n')
  })
})

test('a command keeps the notes of another that has begun meanwhile', async () => {
  const { hosts, after, reboot, leftovers } = createRebootingCluster()
  after('rebalance', () => Object.assign(hosts.h2.labels, { [REBOOT_LABELS.boot]: 'boot 0' }))
  await reboot(H1)
  assert.deepEqual(leftovers(), ['h2 boot'])
})

test('a command with only finished hosts asks nothing, and forgets them', async () => {
  const { hosts, reboot, rebooted, leftovers } = createRebootingCluster()
  hosts.h1.labels[REBOOT_LABELS.done] = new Date().toISOString()
  await reboot({ ...H1, yes: false })
  assert.deepEqual([rebooted, leftovers()], [[], []])
})
