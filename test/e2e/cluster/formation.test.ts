// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  testCluster,
  untilMembers,
  untilResolved,
  untilState,
} from '../../support/cluster.ts'
import { docker, inspect } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'

const readJson = async (container: string, path: string) =>
  JSON.parse(await inside(container, 'cat', path))

describe('three nodes on one engine', () => {
  const cluster = testCluster('forms')
  const child = { image: BASE, command: 'sleep 1d', init: true }
  let a: string
  let b: string
  let c: string

  before(async () => {
    a = await cluster.start('a', {
      role: 'db',
      yml: JSON.stringify({ children: [{ one: { ...child, expose: [5672, '53/udp'] } }] }),
    })
    // As in the 2015 talk: /me prints the address of the first node.
    const peer = await inside(a, '/me')
    b = await cluster.start('b', {
      role: 'web',
      peer,
      yml: JSON.stringify({ children: { two: child } }),
    })
    // A node's age counts from the start of its agent, and this one must be the older.
    await inside(b, '/me')
    c = await cluster.start('c', { role: 'web', peer: a })
  })
  after(() => cluster[Symbol.dispose]())

  test('see each other, and each role resolves in every node and child', async () => {
    for (const node of [a, b, c]) await untilMembers(node, 3)
    const db = await containerAddress(a)
    const web = await containerAddress(b)
    await untilState(cluster.child('b', 'two'), 'running')
    for (const container of [a, b, c, cluster.child('a', 'one'), cluster.child('b', 'two')]) {
      await untilResolved(container, 'db', db)
      // The oldest member of a role wins.
      await untilResolved(container, 'web', web)
    }
  })

  test('write the JSON files of 2015 in nodes and children', async () => {
    const byRole = await eventually(async () => {
      const roles = await readJson(cluster.child('b', 'two'), '/serfnode/serfnodes_by_role.json')
      assert.deepEqual(Object.keys(roles).sort(), ['db', 'web'])
      assert.equal(roles.web.length, 2)
      return roles
    })
    const [db] = byRole.db
    assert.equal(db.service_ip, await containerAddress(a))
    assert.deepEqual(db.ports, { '53/udp': ['53'], '5672/tcp': ['5672'] })
    assert.equal(db.serf_port, '7946')
    assert.ok(Math.abs(Number.parseFloat(db.timestamp) - Date.now() / 1000) < 300)
    await untilEqual(async () => (await readJson(a, '/serfnodes_by_id.json'))[db.id], db)
    const me = await readJson(a, '/me.json')
    assert.equal(me.id, db.id)
    assert.equal(me.inspect.Id, (await inspect(a)).Id)
    assert.equal(me.inspect.Config.Env, undefined)
    const parent = await readJson(cluster.child('a', 'one'), '/serfnode/parent.json')
    assert.equal(parent.id, db.id)
    const childMe = await readJson(cluster.child('a', 'one'), '/me.json')
    assert.equal(childMe.id, db.id)
    assert.equal(childMe.inspect.Id, (await inspect(cluster.child('a', 'one'))).Id)
    assert.deepEqual(Object.keys(childMe.inspect.NetworkSettings.Networks), ['bridge'])
    const children = async () => Object.keys(await readJson(a, '/children_by_name.json'))
    await untilEqual(children, [cluster.child('a', 'one')])
    assert.equal(await inside(a, 'cat', '/agent_up'), 'serf up')
  })

  test('drop a name when its last member stops, and stop its children', async () => {
    await docker('stop', a)
    for (const node of [b, c]) await untilResolved(node, 'db', undefined)
    await untilState(cluster.child('a', 'one'), 'exited')
    await untilMatch(() => inside(b, 'serf', 'members', '-status=left'), /db-/)
  })

  test('run Serf as a non-root user, with a key that nobody else can read', async () => {
    const processes = await docker('top', b, '-eo', 'pid,uid,args')
    const serf = processes.split('\n').find((line) => line.includes('serf agent')) ?? ''
    assert.match(serf, /^\s*\d+\s+60000\s/)
    assert.doesNotMatch(processes, /auth|key/i)
    const mode = await inside(b, 'stat', '-c', '%a %u %g', '/run/serfnode/serf/config.json')
    assert.equal(mode, '640 0 60000')
    assert.equal(await inside(b, 'stat', '-c', '%a', '/var/lib/serfnode'), '700')
  })
})
