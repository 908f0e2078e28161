import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isMemberName, isValidNodeName, isValidRole } from '../../../src/cluster/catalog/fields.ts'
import { defaultNodeName, newMemberId } from '../../../src/cluster/membership/member-name.ts'
import { swarmTaskSlot } from '../../../src/runtime/labels.ts'
import { loadSettings } from '../../../src/spec/node-file/load-settings.ts'

const CANDIDATES = [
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

describe('node names', () => {
  test('every role or name that the settings accept is valid for other members', async () => {
    let acceptedCount = 0
    for (const text of CANDIDATES) {
      const role = (await accepted({ ROLE: text }))?.role
      const name = (await accepted({ NODE_NAME: text }))?.node_name
      if (role !== undefined) assert.ok(isValidRole(role), `role ${role}`)
      if (name !== undefined) assert.ok(isValidNodeName(name), `name ${name}`)
      if (role !== undefined) acceptedCount++
      if (name !== undefined) acceptedCount++
    }
    assert.ok(acceptedCount > 15)
  })

  test('every accepted role gives a valid default name and member name', async () => {
    for (const text of CANDIDATES) {
      const role = (await accepted({ ROLE: text }))?.role
      if (role === undefined) continue
      const name = defaultNodeName(role, 'abcdef0123456789')
      assert.ok(isValidNodeName(name), `${name} of ${role}`)
      assert.ok(isMemberName(newMemberId(name)))
    }
  })

  test('a Docker Swarm task is named after its slot, like its successor', () => {
    const taskLabels = (id: string, slot: string) => ({
      'com.docker.swarm.task.id': id,
      'com.docker.swarm.task.name': `${slot}.${id}`,
    })
    const named = (id: string, slot: string) =>
      defaultNodeName('x', id, swarmTaskSlot(taskLabels(id, slot)))
    assert.equal(named('ab1', 'shop_web.3'), 'shop_web-3')
    assert.equal(named('cd2', 'shop_web.3'), 'shop_web-3')
    assert.match(named('ab1', `${'long'.repeat(15)}.12`), /^long.{43}-12$/)
    assert.equal(swarmTaskSlot({}), undefined)
  })
})
