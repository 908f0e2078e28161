import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseMember } from '../../../src/cluster/catalog/member.ts'
import type { NodeInfo } from '../../../src/cluster/catalog/node-info.ts'
import { groupByRole } from '../../../src/cluster/catalog/oldest.ts'
import { listedMember } from './random.ts'

const service = (number: number, tags: Record<string, string>): NodeInfo =>
  parseMember(listedMember(number, { tags })).service as NodeInfo

const findOldest = (services: readonly NodeInfo[], role: string) =>
  groupByRole(services).get(role)?.[0]

describe('the oldest service of a role', () => {
  test('is found by comparing timestamps as numbers', () => {
    const services = [
      service(1, { timestamp: '1000' }),
      service(2, { timestamp: '999.5' }),
      service(3, { timestamp: '10000' }),
    ]
    assert.equal(findOldest(services, 'web')?.name, 'web-2')
  })

  test('is the first by member name when two started together', () => {
    const pair = [service(2, { timestamp: '5' }), service(1, { timestamp: '5.0' })]
    assert.equal(findOldest(pair, 'web')?.name, 'web-1')
    assert.equal(findOldest(pair.toReversed(), 'web')?.name, 'web-1')
  })

  test('is undefined if no service has the role', () => {
    assert.equal(findOldest([service(1, {})], 'Web'), undefined)
    assert.equal(findOldest([], '__proto__'), undefined)
  })

  test('comes first when services are grouped by role', () => {
    const services = [3, 1, 2].map((number) => service(number, { role: number === 2 ? 'a' : 'b' }))
    const roles = [...groupByRole(services)].map(([role, list]) => [
      role,
      list.map(({ name }) => name),
    ])
    assert.deepEqual(roles, [
      ['a', ['web-2']],
      ['b', ['web-1', 'web-3']],
    ])
  })

  test('is never one whose name a newer service has taken, which is sorted last', () => {
    const services = [
      service(1, { name: 'db', timestamp: '10' }),
      service(2, { name: 'other', timestamp: '20' }),
      service(3, { name: 'db', timestamp: '30' }),
    ]
    assert.equal(findOldest(services, 'web')?.timestamp, '20')
    const order = (list: readonly NodeInfo[]) =>
      groupByRole(list)
        .get('web')
        ?.map(({ timestamp }) => timestamp)
    assert.deepEqual(order(services), ['20', '30', '10'])
    assert.deepEqual(order(services.toReversed()), ['20', '30', '10'])
    assert.deepEqual(order([services[0]!, services[2]!]), ['30', '10'])
  })
})
