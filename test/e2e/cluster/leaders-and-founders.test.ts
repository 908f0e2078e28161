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

const leaderAt = async (node: string, name: string): Promise<string> =>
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

  const untilLeads = async (node: string): Promise<void> => {
    const address = await containerAddress(node)
    for (const asked of [one, two, other]) {
      await untilEqual(() => leaderAt(asked, 'leader.redis.serf'), address)
    }
  }

  test('is the oldest, then whoever claims it last, and all are told', async () => {
    await untilLeads(one)
    await inside(two, 'serfnode', 'lead')
    await untilLeads(two)
    await inside(one, 'serfnode', 'lead', 'redis')
    await untilLeads(one)
    for (const node of [one, two]) {
      await eventually(async () => {
        const { events } = JSON.parse((await control(node, '/v1/events')).text)
        const told = events.filter(({ name }: { name?: string }) => name === 'leader')
        const epochs = told.map(({ payload }: { payload: string }) => JSON.parse(payload).epoch)
        assert.equal(epochs.length, 2)
        assert.ok(epochs[0] < epochs[1])
      })
    }
  })

  test('is still the same after its agent was restarted, and the oldest after it has left', async () => {
    await inside(two, 'serfnode', 'lead')
    await untilLeads(two)
    await inside(two, 's6-svc', '-r', '/run/service/agent')
    await untilLeads(two)
    await docker('stop', two)
    const address = await containerAddress(one)
    await untilEqual(() => leaderAt(other, 'leader.redis.serf'), address)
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
  const toldTo = async (name: string): Promise<string[]> =>
    (await inside(cluster.child(name, 'db'), 'cat', '/log')).split('\n')

  after(() => cluster[Symbol.dispose]())

  test('wait for each other, and exactly one may found; the others are told whom to join', async () => {
    await start('a')
    await start('b')
    await untilChild(cluster.container('a'), 'db', { waiting_for: ['1 more founder'] })
    await start('c')
    for (const name of names) await untilState(cluster.child(name, 'db'), 'running')
    const told = await Promise.all(names.map(toldTo))
    const founder = told.findIndex(([first]) => first === '1/')
    const name = await inside(
      cluster.child(names[founder] ?? '', 'db'),
      'printenv',
      'SERFNODE_NAME',
    )
    const expected = names.map((_, at) => [at === founder ? '1/' : `/${name}.node.serf`])
    assert.deepEqual(told, expected)
  })

  test('found nothing anew after all of them were off', async () => {
    const nodes = names.map(cluster.container)
    for (const node of nodes) await untilMembers(node, 3)
    await docker('stop', ...nodes)
    await docker('start', ...nodes)
    for (const name of names) {
      await untilState(cluster.child(name, 'db'), 'running')
      const [, last = ''] = await eventually(async () => {
        const told = await toldTo(name)
        assert.equal(told.length, 2)
        return told
      })
      assert.match(last, /^\/db-\w+\.node\.serf/)
    }
  })
})
