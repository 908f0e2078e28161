// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { containerAddress, testCluster, untilMembers } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { snippet } from '../../support/docs.ts'
import { eventually } from '../../support/eventually.ts'
import { inside, tryInside } from '../../support/inside.ts'
import { buildTools } from '../../support/tools-image.ts'

const TOOLS = 'serfnode-test-redis'

describe('Redis with Sentinel, as in the guide on leaders', () => {
  const cluster = testCluster('redis')
  const names = ['a', 'b', 'c']
  const nodes = names.map(cluster.container)
  const yml = snippet('nodes/leaders.md', 'Redis with Sentinel', 'yaml redis').replaceAll(
    'redis:7-alpine',
    TOOLS,
  )
  const redis = (name: string, ...args: string[]): Promise<string> =>
    inside(cluster.child(name, 'redis'), 'redis-cli', ...args)

  before(async () => {
    await buildTools(TOOLS, resolve(import.meta.dirname, '../../support/redis-tools'))
    await Promise.all(names.map((name) => cluster.start(name, { yml })))
    await untilMembers(nodes[0] ?? '', 3)
  })
  after(() => cluster[Symbol.dispose]())

  /** Waits until the leader name resolves to the Redis master on all `members`, and returns the master. */
  const untilMaster = (members: readonly string[]): Promise<string> =>
    eventually(
      async () => {
        const roles = await Promise.all(members.map((name) => redis(name, 'role')))
        const masters = members.filter((_, index) => roles[index]?.startsWith('master'))
        const [master = ''] = masters
        assert.equal(masters.length, 1)
        const address = await containerAddress(cluster.container(master))
        for (const name of members) {
          const child = cluster.child(name, 'redis')
          const { stdout } = await tryInside(child, 'getent', 'ahostsv4', 'leader.redis.serf')
          assert.equal(stdout.split(' ')[0], address)
        }
        return master
      },
      { every: 200 },
    )

  test('has one master, and two replicas that receive writes to the leader', async () => {
    const master = await untilMaster(names)
    await redis(master, '-h', 'leader.redis.serf', 'set', 'x', '1')
    for (const name of names) {
      await eventually(async () => assert.equal(await redis(name, 'get', 'x'), '1'))
    }
    await eventually(async () => assert.match(await redis(master, 'info'), /connected_slaves:2/))
  })

  test('resolves to the new master, with the data, when the old one dies', async () => {
    const old = await untilMaster(names)
    const rest = names.filter((name) => name !== old)
    await eventually(async () => {
      const [name = ''] = rest
      const sentinels = await redis(name, '-p', '26379', 'sentinel', 'sentinels', 'main')
      assert.equal(sentinels.match(/^runid$/gm)?.length, 2)
    })
    await docker('kill', cluster.container(old))
    await docker('kill', cluster.child(old, 'redis'), cluster.child(old, 'sentinel'))
    const master = await untilMaster(rest)
    assert.equal(await redis(master, '-h', 'leader.redis.serf', 'get', 'x'), '1')
    await redis(master, '-h', 'leader.redis.serf', 'set', 'x', '2')
  })
})
