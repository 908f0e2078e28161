// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { containerAddress, testCluster, untilMembers } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { inside, tryInside } from '../../support/inside.ts'
import { snippet } from '../../support/readme.ts'
import { buildTools } from '../../support/tools-image.ts'

const TOOLS = 'serfnode-test-redis'

describe('Redis with Sentinel, as the page has it', () => {
  const cluster = testCluster('redis')
  const names = ['a', 'b', 'c']
  const nodes = names.map(cluster.container)
  const yml = snippet('nodes/leaders.md', 'Redis with Sentinel', 'yaml redis').replaceAll(
    'redis:7-alpine',
    TOOLS,
  )
  const redis = (name: string, ...words: string[]): Promise<string> =>
    inside(cluster.child(name, 'redis'), 'redis-cli', ...words)

  before(async () => {
    await buildTools(TOOLS, resolve(import.meta.dirname, '../../support/redis-tools'))
    await Promise.all(names.map((name) => cluster.start(name, { yml })))
    await untilMembers(nodes[0] ?? '', 3)
  })
  after(() => cluster[Symbol.dispose]())

  /** The node whose Redis is the master, to which the name leads on all `asked`. */
  const untilLed = (asked: readonly string[]): Promise<string> =>
    eventually(
      async () => {
        const roles = await Promise.all(asked.map((name) => redis(name, 'role')))
        const masters = asked.filter((_, at) => roles[at]?.startsWith('master'))
        const [master = ''] = masters
        assert.equal(masters.length, 1)
        const address = await containerAddress(cluster.container(master))
        for (const name of asked) {
          const child = cluster.child(name, 'redis')
          const { stdout } = await tryInside(child, 'getent', 'ahostsv4', 'leader.redis.serf')
          assert.equal(stdout.split(' ')[0], address)
        }
        return master
      },
      { every: 200 },
    )

  test('has one master, and two replicas that get what is written to the leader', async () => {
    const master = await untilLed(names)
    await redis(master, '-h', 'leader.redis.serf', 'set', 'x', '1')
    for (const name of names) {
      await eventually(async () => assert.equal(await redis(name, 'get', 'x'), '1'))
    }
    await eventually(async () => assert.match(await redis(master, 'info'), /connected_slaves:2/))
  })

  test('leads to the new master when the old one dies, with its data', async () => {
    const old = await untilLed(names)
    const rest = names.filter((name) => name !== old)
    await eventually(async () => {
      const [name = ''] = rest
      const found = await redis(name, '-p', '26379', 'sentinel', 'sentinels', 'main')
      assert.equal(found.match(/^runid$/gm)?.length, 2)
    })
    await docker('kill', cluster.container(old))
    await docker('kill', cluster.child(old, 'redis'), cluster.child(old, 'sentinel'))
    const master = await untilLed(rest)
    assert.equal(await redis(master, '-h', 'leader.redis.serf', 'get', 'x'), '1')
    await redis(master, '-h', 'leader.redis.serf', 'set', 'x', '2')
  })
})
