import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { MemberField } from '../../../src/cluster/catalog/fields.ts'
import { type ListedMember, parseMember } from '../../../src/cluster/catalog/member.ts'
import { createRandom } from '../../support/random.ts'
import { HOSTILE, listedMember } from './random.ts'

describe('a listed member', () => {
  test('has a service if it is valid', () => {
    const { member, service } = parseMember(listedMember(1))
    assert.equal(member.refused, undefined)
    assert.equal(member.id, 'web-1.000001')
    assert.equal(member.name, 'web-1')
    assert.deepEqual(service?.ports, { '80/tcp': ['80'] })
  })

  for (const status of ['leaving', 'left', 'failed', 'none'] as const) {
    test(`has no service if it is ${status}`, () => {
      assert.equal(parseMember(listedMember(1, { status })).service, undefined)
    })
  }

  const bad: [MemberField, Partial<ListedMember>][] = [
    ['id', { name: 'a\n1.2.3.4 bank.com' }],
    ['id', { name: '' }],
    ['name', { tags: { name: '../../x' } }],
    ['name', { tags: { name: '\x1b[2J' } }],
    ['role', { tags: { role: 'localhost' } }],
    ['role', { tags: { role: '__proto__' } }],
    ['role', { tags: { role: 'x'.repeat(300) } }],
    ['role', { tags: { role: '' } }],
    ['addr', { addr: '127.0.0.1' }],
    ['port', { port: 0 }],
    ['port', { port: 70_000 }],
    ['port', { port: 1.5 }],
    ['serf_ip', { tags: { ip: '169.254.169.254' } }],
    ['serf_port', { tags: { serf_port: '0' } }],
    ['service_ip', { tags: { service: '127.0.0.1' } }],
    ['service_ip', { tags: { service: '10.0.0.1\n10.0.0.2 bank' } }],
    ['service_port', { tags: { service_port: '70000' } }],
    ['ports', { tags: { ports: '80t70000' } }],
    ['timestamp', { tags: { timestamp: 'NaN' } }],
    ['timestamp', { tags: { timestamp: '0' } }],
    ['timestamp', { tags: { timestamp: '-5' } }],
    ['timestamp', { tags: { timestamp: '99999999999' } }],
  ]
  for (const [field, changes] of bad) {
    test(`is refused for its ${field} in ${JSON.stringify(changes).slice(0, 60)}`, () => {
      const { member, service } = parseMember(listedMember(1, changes))
      assert.equal(member.refused, field)
      assert.equal(service, undefined)
    })
  }

  test('has its control characters escaped', () => {
    const name = 'a\n1.2.3.4 bank.com'
    const { member } = parseMember(
      listedMember(1, { name, tags: { role: '\x1b[2J', 'x\n': '\x07' } }),
    )
    assert.equal(member.id, 'a\\n1.2.3.4 bank.com')
    assert.equal(member.role, '\\x1b[2J')
    assert.equal(member.tags['x\\n'], '\\x07')
  })

  test('cannot change a prototype with a tag named __proto__', () => {
    const tags = JSON.parse('{"__proto__": "x", "constructor": "y"}') as Record<string, string>
    const { member } = parseMember({ ...listedMember(1), tags })
    assert.deepEqual(Object.keys(member.tags), ['__proto__', 'constructor'])
    assert.equal(Object.getPrototypeOf(member.tags), Object.prototype)
  })

  test('never throws on random input, and has a service only if that is valid', () => {
    const { below, pick } = createRandom(4)
    const text = (): string =>
      below(2)
        ? pick(HOSTILE)
        : String.fromCodePoint(...Array.from({ length: below(20) }, () => below(0x3000)))
    const names = [
      'name',
      'role',
      'ip',
      'serf_port',
      'service',
      'service_port',
      'ports',
      'timestamp',
    ]
    let accepted = 0
    for (let round = 0; round < 20_000; round++) {
      const honest = listedMember(round)
      const tags: Record<string, string> = { ...honest.tags, [pick(names)]: text() }
      const { member, service } = parseMember({
        ...honest,
        ...(below(4) ? {} : { name: text() }),
        ...(below(4) ? {} : { addr: text() }),
        tags,
      })
      const json = JSON.stringify([member, service])
      assert.match(json, /^[\x20-\x7e]*$/)
      if (!service) continue
      accepted++
      assert.match(service.role, /^[!-~]([ -~]*[!-~])?$/)
      assert.match(service.service_ip, /^(?!127\.|0\.|169\.254\.|22[4-9]\.|::)[0-9a-f.:]+$/)
      assert.ok(Number(service.timestamp) > 0)
    }
    assert.ok(accepted > 100 && accepted < 18_000, `${accepted} accepted`)
  })

  test('is refused without throwing if its fields have unexpected types', () => {
    const malformed = { name: 7, addr: null, port: '7946', tags: null, status: 'odd' }
    const { member } = parseMember(malformed as unknown as ListedMember)
    assert.equal(member.refused, 'id')
    assert.equal(member.status, 'none')
    assert.equal(
      parseMember({ ...listedMember(1), tags: { role: 5 } as never }).member.refused,
      'role',
    )
  })
})
