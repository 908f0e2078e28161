// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { containerAddress, testCluster, untilResolved } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { readLog } from '../../support/node.ts'
import { startPlainSerfs } from '../../support/plain-serf.ts'

const ADDRESS = '10.66.66.66'

/** Valid tags of a service that is older than any node. Each hostile member breaks one of them. */
const validTags = (role: string): Record<string, string> => ({
  name: role,
  role,
  ip: ADDRESS,
  serf_port: '7946',
  service: ADDRESS,
  service_port: '0',
  timestamp: '1',
})

/** The member name, its tags, and the field for which it must be refused. */
const hostile: [member: string, tags: Record<string, string>, refused: string][] = [
  [`name\n${ADDRESS} bank.example`, validTags('newline'), 'id'],
  ['name-newline', { ...validTags('x1'), name: `x\n${ADDRESS} bank.example` }, 'name'],
  ['name-escape', { ...validTags('x2'), name: 'x\u001b[2J\u001b]0;owned\u0007' }, 'name'],
  ['role-newline', { ...validTags('x3'), role: `x\n${ADDRESS} bank.example` }, 'role'],
  ['role-localhost', { ...validTags('x4'), role: 'localhost' }, 'role'],
  ['role-LOCALHOST', { ...validTags('x5'), role: 'LocalHost' }, 'role'],
  ['role-long', { ...validTags('x6'), role: 'r'.repeat(300) }, 'role'],
  ['role-path', { ...validTags('x7'), role: '../../etc/passwd' }, 'role'],
  ['role-proto', { ...validTags('x8'), role: '__proto__' }, 'role'],
  ['role-homoglyph', { ...validTags('x9'), role: 'sh\u043ep' }, 'role'],
  ['ip-loopback', { ...validTags('x10'), ip: '127.0.0.1' }, 'serf_ip'],
  ['service-loopback', { ...validTags('shop'), service: '127.0.0.1' }, 'service_ip'],
  ['service-metadata', { ...validTags('shop'), service: '169.254.169.254' }, 'service_ip'],
  ['service-text', { ...validTags('shop'), service: `${ADDRESS} bank.example` }, 'service_ip'],
  ['port-high', { ...validTags('shop'), service_port: '70000' }, 'service_port'],
  ['ports-high', { ...validTags('shop'), ports: '70000t70000' }, 'ports'],
  ['ports-proto', { ...validTags('shop'), ports: '__proto__' }, 'ports'],
  ['time-text', { ...validTags('shop'), timestamp: 'abc' }, 'timestamp'],
  ['time-negative', { ...validTags('shop'), timestamp: '-1' }, 'timestamp'],
]

describe('members that have the key and publish invalid tags', () => {
  const cluster = testCluster('hostile')
  const app = cluster.child('shop', 'app')
  let shop: string
  let guest: string
  let listed: { name: string; id: string; role: string; refused?: string }[]

  before(async () => {
    shop = await cluster.start('shop', {
      role: 'shop',
      yml: JSON.stringify({ children: { app: { image: BASE, command: 'sleep 1d', init: true } } }),
    })
    guest = await cluster.start('guest', { role: 'guest' })
    await untilResolved(guest, 'shop', await containerAddress(shop))
    const members = hostile.map(([member, tags]) => ({ member, tags }))
    // One valid member, as a control: the others would have been visible too.
    members.push({ member: 'plain.000000', tags: validTags('plain') })
    await startPlainSerfs(cluster, 'strangers', { of: shop, members })
    listed = await eventually(
      async () => {
        const current = JSON.parse(await inside(guest, 'serfnode', 'members', '--json'))
        if (current.length !== members.length + 2) throw new Error(`${current.length} members`)
        return current
      },
      { every: 200 },
    )
    await untilResolved(app, 'plain', ADDRESS)
  })
  after(() => cluster[Symbol.dispose]())

  test('are listed as refused, each with its invalid field', () => {
    const refused = listed.flatMap(({ id, refused }) => (refused ? [[id, refused]] : []))
    const expected = hostile.map(([member, , field]) => [member.replace('\n', '\\n'), field])
    assert.deepEqual(refused.sort(), expected.sort())
    for (const text of listed.flatMap(({ id, name, role }) => [id, name, role])) {
      assert.match(text, /^[ -~]{1,200}$/)
    }
  })

  test('get no entry in any hosts file', async () => {
    for (const container of [shop, guest, app]) {
      const readHostsFile = async () => (await inside(container, 'cat', '/etc/hosts')).split('\n')
      const names = async () =>
        (await readHostsFile())
          .filter((line) => line.includes('kept by serfnode') && !line.startsWith('#'))
          .map((line) => line.split('#')[0]?.trim().split(/\s+/).at(-1) ?? '')
          // Each node also lists its own name.
          .filter((name) => !/^(shop|guest)-[0-9a-f]{6}$/.test(name))
          .sort()
      const roles = ['guest', 'plain', 'shop']
      await untilEqual(names, [...roles.map((role) => `all.${role}`), ...roles])
      for (const line of await readHostsFile()) {
        assert.match(line, /^\s*(#.*)?$|^[0-9a-f.:]+\s+[\w.-]+(\s+[\w.-]+)*\s*(#.*)?$/)
      }
      await untilResolved(container, 'shop', await containerAddress(shop))
      await untilResolved(container, 'guest', await containerAddress(guest))
      const localhost = await inside(container, 'getent', 'ahostsv4', 'localhost')
      assert.match(localhost, /^127\.0\.0\.1 /)
    }
  })

  test('are missing from the JSON files, unlike valid members', async () => {
    for (const container of [shop, guest]) {
      const byRole = await eventually(async () => {
        const roles = JSON.parse(await inside(container, 'cat', '/serfnodes_by_role.json'))
        assert.deepEqual(Object.keys(roles).sort(), ['guest', 'plain', 'shop'])
        return roles
      })
      assert.equal(byRole.shop.length, 1)
      assert.equal(byRole.shop[0].service_ip, await containerAddress(shop))
    }
  })

  test('are logged without control characters or forged lines', async () => {
    const log = await eventually(async () => {
      const text = await readLog(guest)
      for (const [, , field] of hostile) assert.match(text, new RegExp(`"refused":"${field}"`))
      return text
    })
    assert.doesNotMatch(log, /\u001b|\u0007/)
    assert.doesNotMatch(log, /^10\.66/m)
    const table = await inside(guest, 'serfnode', 'members')
    assert.doesNotMatch(table, /\u001b|\u0007/)
    assert.doesNotMatch(table, /^10\.66/m)
  })

  test('do not keep other nodes from joining or leaving', async () => {
    const late = await cluster.start('late', { role: 'late', peer: shop })
    for (const container of [guest, app, late]) {
      await untilResolved(container, 'late', await containerAddress(late))
    }
    await docker('stop', late)
    for (const container of [guest, app]) {
      await untilResolved(container, 'late', undefined)
    }
  })
})
