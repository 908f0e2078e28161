import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isMemberName, isValidNodeName, isValidRole } from '../../../src/cluster/catalog/fields.ts'
import { defaultNodeName, newMemberId } from '../../../src/cluster/membership/member-name.ts'
import { swarmTaskSlot } from '../../../src/runtime/swarm-task.ts'
import { loadSettings } from '../../../src/spec/node-file/load-settings.ts'

const TRIED = [
  'web',
  'a b',
  'no_role',
  'web-1',
  'a.b',
  '-a',
  'a-',
  'a..b',
  '.',
  '..',
  '../x',
  'a/b',
  'a\\b',

  'localhost',
  'LOCALHOST',
  'db.localhost',
  'localhost.db',
  'ip6-loopback',
  '__proto__',
  'é',
  '☃',
  'x'.repeat(63),
  'x'.repeat(64),
  'x'.repeat(65),
  '10',
  'a\tb',
  '<b>',
  '$(x)',
  "a'b",
]

const accepted = async (env: Record<string, string>) =>
  loadSettings({ env, readFile: async () => '' }).then(
    ({ settings }) => settings,
    () => undefined,
  )

describe('what a node may be called', () => {
  test('a role or name that the settings take is one that the other members take', async () => {
    let taken = 0
    for (const text of TRIED) {
      const role = (await accepted({ ROLE: text }))?.role
      const name = (await accepted({ NODE_NAME: text }))?.node_name
      if (role !== undefined) assert.ok(isValidRole(role), `role ${role}`)
      if (name !== undefined) assert.ok(isValidNodeName(name), `name ${name}`)
      if (role !== undefined) taken++
      if (name !== undefined) taken++
    }
    assert.ok(taken > 15)
  })

  test('any role makes a name, and the name a member name, that the others take', async () => {
    for (const text of TRIED) {
      const role = (await accepted({ ROLE: text }))?.role
      if (role === undefined) continue
      const name = defaultNodeName(role, 'abcdef0123456789')
      assert.ok(isValidNodeName(name), `${name} of ${role}`)
      assert.ok(isMemberName(newMemberId(name)))
    }
  })

  test('a task of Docker Swarm is named by its place, which its successor has too', () => {
    const labelsOf = (id: string, place: string) => ({
      'com.docker.swarm.task.id': id,
      'com.docker.swarm.task.name': `${place}.${id}`,
    })
    const named = (id: string, place: string) =>
      defaultNodeName('x', id, swarmTaskSlot(labelsOf(id, place)))
    assert.equal(named('ab1', 'shop_web.3'), 'shop_web-3')
    assert.equal(named('cd2', 'shop_web.3'), 'shop_web-3')
    assert.match(named('ab1', `${'long'.repeat(15)}.12`), /^long.{43}-12$/)
    assert.equal(swarmTaskSlot({}), undefined)
  })
})
