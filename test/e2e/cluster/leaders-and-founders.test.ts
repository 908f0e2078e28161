// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { control } from '../../support/api.ts'
import { containerAddress, testCluster, untilMembers, untilState } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside, tryInside } from '../../support/inside.ts'
import { untilChild } from '../../support/node.ts'

const resolveLeader = async (node: string, name: string): Promise<string> =>
  (await tryInside(node, 'getent', 'ahostsv4', name)).stdout.split(' ')[0] ?? ''

describe('the leader of a role', () => {
  const cluster = testCluster('lead')
  const [one, two, other] = ['one', 'two', 'other'].map(cluster.container) as [
    string,
    string,
    string,
  ]

  before(async () => {
    await cluster.start('one', { role: 'redis' })
    await untilMembers(one, 1)
    await cluster.start('two', { role: 'redis' })
    await cluster.start('other', { role: 'other' })
    await untilMembers(other, 3)
  })
  after(() => cluster[Symbol.dispose]())

  const untilLeader = async (node: string): Promise<void> => {
    const address = await containerAddress(node)
    for (const observer of [one, two, other]) {
      await untilEqual(() => resolveLeader(observer, 'leader.redis.serf'), address)
    }
  }

  test('is the oldest member, then the last to claim it, and all get an event', async () => {
    await untilLeader(one)
    await inside(two, 'serfnode', 'lead')
    await untilLeader(two)
    await inside(one, 'serfnode', 'lead', 'redis')
    await untilLeader(one)
    for (const node of [one, two]) {
      await eventually(async () => {
        const { events } = JSON.parse((await control(node, '/v1/events')).text)
        const leaderEvents = events.filter(({ name }: { name?: string }) => name === 'leader')
        const epochs = leaderEvents.map(
          ({ payload }: { payload: string }) => JSON.parse(payload).epoch,
        )
        assert.equal(epochs.length, 2)
        assert.ok(epochs[0] < epochs[1])
      })
    }
  })

  test('stays after its agent restarts, and is the oldest member again after it leaves', async () => {
    await inside(two, 'serfnode', 'lead')
    await untilLeader(two)
    await inside(two, 's6-svc', '-r', '/run/service/agent')
    await untilLeader(two)
    await docker('stop', two)
    const address = await containerAddress(one)
    await untilEqual(() => resolveLeader(other, 'leader.redis.serf'), address)
  })
})

describe('three nodes that found a database together', () => {
  const cluster = testCluster('found')
  const names = ['a', 'b', 'c']
  const yml = JSON.stringify({
    serfnode: { founders: 3 },
    children: {
      db: {
        image: BASE,
        init: true,
        command: [
          'sh',
          '-c',
          '. /serfnode/founding; echo "$SERFNODE_FOUNDS/$SERFNODE_JOIN" >>/log; sleep 1d',
        ],
      },
    },
  })
  const start = (name: string) => cluster.start(name, { role: 'db', yml })
  const readFoundingLog = async (name: string): Promise<string[]> =>
    (await inside(cluster.child(name, 'db'), 'cat', '/log')).split('\n')

  after(() => cluster[Symbol.dispose]())

  test('wait for each other; exactly one founds, and the others learn whom to join', async () => {
    await start('a')
    await start('b')
    await untilChild(cluster.container('a'), 'db', { waiting_for: ['1 more founder'] })
    await start('c')
    for (const name of names) await untilState(cluster.child(name, 'db'), 'running')
    const logs = await Promise.all(names.map(readFoundingLog))
    const founder = logs.findIndex(([first]) => first === '1/')
    const name = await inside(
      cluster.child(names[founder] ?? '', 'db'),
      'printenv',
      'SERFNODE_NAME',
    )
    const expected = names.map((_, index) => [index === founder ? '1/' : `/${name}.node.serf`])
    assert.deepEqual(logs, expected)
  })

  test('do not found again after all were stopped', async () => {
    const nodes = names.map(cluster.container)
    for (const node of nodes) await untilMembers(node, 3)
    await docker('stop', ...nodes)
    await docker('start', ...nodes)
    for (const name of names) {
      await untilState(cluster.child(name, 'db'), 'running')
      const [, last = ''] = await eventually(async () => {
        const lines = await readFoundingLog(name)
        assert.equal(lines.length, 2)
        return lines
      })
      assert.match(last, /^\/db-\w+\.node\.serf/)
    }
  })
})
