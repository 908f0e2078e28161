import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import { createRandom } from '../../support/random.ts'
import { HOSTILE, listedMember } from './random.ts'

const newCatalog = () => createCatalog({ self: 'web-1.000001' })

/** Returns the changes between two member lists. A sentinel member marks their end. */
const collectChanges = async (
  before: readonly ListedMember[],
  after: readonly ListedMember[],
): Promise<string[]> => {
  const catalog = newCatalog()
  catalog.apply(before)
  const changes = catalog.changes(new AbortController().signal)
  catalog.apply(after)
  catalog.apply([...after, listedMember(999)])
  const seen: string[] = []
  for await (const change of changes) {
    assert.ok('member' in change)
    if (change.member.id === listedMember(999).name) break
    seen.push(`${change.type} ${change.member.name} ${change.member.status}`)
  }
  return seen
}

describe('the catalog', () => {
  test('updates only the named members, and removes those that are no longer listed', () => {
    const catalog = newCatalog()
    const names = () => catalog.snapshot().members.map(({ name, status }) => `${name} ${status}`)
    catalog.apply([listedMember(1), listedMember(2), listedMember(3)])
    const [, second] = catalog.snapshot().members
    catalog.update(
      [listedMember(1).name, listedMember(3).name],
      [listedMember(1, { status: 'failed' }), listedMember(9)],
    )
    assert.deepEqual(names(), ['web-1 failed', 'web-2 alive'])
    assert.equal(catalog.snapshot().members[1], second)
    catalog.update([listedMember(4).name], [listedMember(4)])
    assert.deepEqual(names(), ['web-1 failed', 'web-2 alive', 'web-4 alive'])
  })

  test('is empty and stale before the first list', () => {
    const { version, self, members, services, stale } = newCatalog().snapshot()
    assert.deepEqual([version, self, members, services, stale], [0, 'web-1.000001', [], [], true])
  })

  test('lists all members, and the services of live ones', () => {
    const catalog = newCatalog()
    catalog.apply([listedMember(2), listedMember(1), listedMember(3, { status: 'failed' })])
    const { members, services, counts, stale, version } = catalog.snapshot()
    assert.deepEqual(
      members.map(({ name }) => name),
      ['web-1', 'web-2', 'web-3'],
    )
    assert.deepEqual(
      services.map(({ name }) => name),
      ['web-1', 'web-2'],
    )
    assert.deepEqual([counts.alive, counts.failed, counts.services], [2, 1, 2])
    assert.deepEqual([stale, version], [false, 1])
  })

  test('hides the service of a member whose address a newer one has taken', () => {
    const catalog = newCatalog()
    const address = { addr: '10.0.0.9', port: 7946 }
    const dead = listedMember(1, address)
    const hidden = listedMember(2, address)
    hidden.tags = { ...hidden.tags, timestamp: String(Number(dead.tags['timestamp']) + 60) }
    delete (hidden.tags as Record<string, string>)['service']
    catalog.apply([dead, hidden, listedMember(3)])
    const names = () => catalog.snapshot().services.map(({ name }) => name)
    assert.deepEqual(names(), ['web-3'])
    catalog.apply([dead, { ...hidden, status: 'failed' }, listedMember(3)])
    assert.deepEqual(names(), ['web-1', 'web-3'])
  })

  test('keeps its snapshot while nothing changes, whatever the order of the list', () => {
    const catalog = newCatalog()
    const members = [listedMember(1), listedMember(2), listedMember(3)]
    catalog.apply(members)
    const first = catalog.snapshot()
    catalog.apply(members.map((member) => ({ ...member, tags: { ...member.tags } })).reverse())
    assert.equal(catalog.snapshot(), first)
  })

  test('keeps the objects of members that did not change', () => {
    const catalog = newCatalog()
    catalog.apply([listedMember(1), listedMember(2)])
    const first = catalog.snapshot()
    catalog.apply([listedMember(1), listedMember(2, { status: 'failed' })])
    assert.equal(catalog.snapshot().members[0], first.members[0])
    assert.equal(catalog.snapshot().services[0], first.services[0])
    assert.equal(first.members[1]?.status, 'alive', 'an old snapshot does not change')
  })

  test('returns deeply frozen snapshots', () => {
    const catalog = newCatalog()
    const reused = listedMember(1)
    catalog.apply([reused, listedMember(2, { tags: { role: '__proto__' } })])
    const frozen = (value: unknown): boolean =>
      typeof value !== 'object' ||
      value === null ||
      (Object.isFrozen(value) && Object.values(value).every(frozen))
    assert.ok(frozen(catalog.snapshot()))
    const before = catalog.snapshot()
    ;(reused.tags as Record<string, string>)['role'] = 'changed'
    catalog.apply([reused, listedMember(2, { tags: { role: '__proto__' } })])
    assert.equal(before.services[0]?.role, 'web')
    assert.equal(catalog.snapshot().services[0]?.role, 'changed')
  })

  test('removes a service as soon as its member fails, leaves or hides it', () => {
    for (const gone of [
      [listedMember(1, { status: 'failed' as const })],
      [listedMember(1, { status: 'leaving' as const })],
      [listedMember(1, { tags: { service: '' } })],
      [],
    ]) {
      const catalog = newCatalog()
      catalog.apply([listedMember(1)])
      catalog.apply(gone)
      assert.deepEqual(catalog.snapshot().services, [])
    }
  })

  test('keeps its content and is marked stale while Serf does not answer', async () => {
    const catalog = newCatalog()
    catalog.apply([listedMember(1)])
    const { services } = catalog.snapshot()
    catalog.markStale()
    assert.equal(catalog.snapshot().stale, true)
    assert.deepEqual(catalog.snapshot().services, services)
    const stale = catalog.snapshot()
    catalog.markStale()
    assert.equal(catalog.snapshot(), stale)
    catalog.apply([listedMember(1)])
    assert.equal(catalog.snapshot().stale, false)
    assert.equal(catalog.snapshot().version, 3)
  })

  test('refuses one hostile member of 50 and keeps the other 49, for every hostile value', () => {
    const honest = Array.from({ length: 49 }, (_, number) => listedMember(number + 1))
    const fields = ['name', 'role', 'ip', 'service', 'ports', 'serf_port', 'timestamp'] as const
    for (const hostileValue of HOSTILE) {
      for (const field of fields) {
        const catalog = newCatalog()
        const bad = listedMember(50, { tags: { [field]: hostileValue, evil: hostileValue } })
        catalog.apply([...honest.slice(0, 25), bad, ...honest.slice(25)])
        const { services, members } = catalog.snapshot()
        const others = services.filter(({ id }) => id !== bad.name)
        assert.equal(others.length, 49, `${field}=${JSON.stringify(hostileValue)}`)
        assert.equal(members.length, 50)
      }
    }
  })

  test('does not let a refused member evict another by claiming its address', () => {
    const catalog = newCatalog()
    const tags = { timestamp: '9999999999', role: '../x' }
    catalog.apply([listedMember(1), listedMember(2, { addr: listedMember(1).addr, tags })])
    assert.deepEqual(
      catalog.snapshot().services.map(({ id }) => id),
      [listedMember(1).name],
    )
  })

  test('counts refused members by field until they are gone or valid', () => {
    const catalog = newCatalog()
    catalog.apply([
      listedMember(1, { tags: { role: 'localhost' } }),
      listedMember(2, { tags: { role: 'a\nb' } }),
      listedMember(3, { name: 'a\nb' }),
    ])
    const { refused, counts } = catalog.snapshot()
    assert.deepEqual(refused, [
      { id: 'a\\nb', reason: 'id' },
      { id: listedMember(1).name, reason: 'role' },
      { id: listedMember(2).name, reason: 'role' },
    ])
    assert.deepEqual([counts.refused.role, counts.refused.id, counts.refused.ports], [2, 1, 0])
    catalog.apply([listedMember(1)])
    assert.deepEqual(catalog.snapshot().refused, [])
    assert.equal(catalog.snapshot().services.length, 1)
  })
})

describe('catalog changes', () => {
  const cases: [string, ListedMember[], ListedMember, string[]][] = [
    ['a new member', [], listedMember(1), ['member-join web-1 alive']],
    [
      'a failure',
      [listedMember(1)],
      listedMember(1, { status: 'failed' }),
      ['member-failed web-1 failed'],
    ],
    [
      'a leave',
      [listedMember(1)],
      listedMember(1, { status: 'left' }),
      ['member-leave web-1 left'],
    ],
    [
      'the start of a leave',
      [listedMember(1)],
      listedMember(1, { status: 'leaving' }),
      ['member-update web-1 leaving'],
    ],
    [
      'a cancelled leave',
      [listedMember(1, { status: 'leaving' })],
      listedMember(1),
      ['member-update web-1 alive'],
    ],
    [
      'a return',
      [listedMember(1, { status: 'failed' })],
      listedMember(1),
      ['member-join web-1 alive'],
    ],
    [
      'a forced leave of a failed member',
      [listedMember(1, { status: 'failed' })],
      listedMember(1, { status: 'left' }),
      ['member-leave web-1 left'],
    ],
    [
      'changed tags',
      [listedMember(1)],
      listedMember(1, { tags: { ports: '81t81' } }),
      ['member-update web-1 alive'],
    ],
  ]
  for (const [what, before, after, expected] of cases) {
    test(`report ${what}`, async () => {
      assert.deepEqual(await collectChanges(before, [after]), expected)
    })
  }

  test('report a member that is no longer listed', async () => {
    assert.deepEqual(await collectChanges([listedMember(1), listedMember(2)], [listedMember(2)]), [
      'member-reap web-1 alive',
    ])
  })

  test('report a new snapshot when the catalog becomes stale or fresh', async () => {
    const catalog = newCatalog()
    catalog.apply([listedMember(1)])
    const changes = catalog.changes(new AbortController().signal)[Symbol.asyncIterator]()
    catalog.markStale()
    assert.deepEqual((await changes.next()).value, { type: 'snapshot' })
    catalog.apply([listedMember(1)])
    assert.deepEqual((await changes.next()).value, { type: 'snapshot' })
  })

  test('are delivered after the snapshot includes them', async () => {
    const catalog = newCatalog()
    const stop = new AbortController()
    const changes = catalog.changes(stop.signal)[Symbol.asyncIterator]()
    catalog.apply([listedMember(1)])
    await changes.next()
    assert.equal(catalog.snapshot().members.length, 1)
    stop.abort()
  })

  test('reproduce every snapshot in a random sequence of updates', async () => {
    const { below, pick } = createRandom(5)
    const catalog = newCatalog()
    catalog.apply([])
    const stop = new AbortController()
    const changes = catalog.changes(stop.signal)[Symbol.asyncIterator]()
    const view = new Map<string, unknown>()
    const sorted = (members: readonly unknown[]) =>
      members.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)))
    let listed = new Map<number, ListedMember>()
    for (let round = 0; round < 500; round++) {
      listed = new Map(listed)
      const number = 1 + below(20)
      const status = pick(['alive', 'leaving', 'left', 'failed'] as const)
      if (below(4) === 0) listed.delete(number)
      else
        listed.set(
          number,
          listedMember(number, { status, tags: { role: pick(['a', 'b', 'c\n']) } }),
        )
      const before = catalog.snapshot()
      catalog.apply([...listed.values()])
      if (catalog.snapshot() === before) continue
      const { value } = await changes.next()
      assert.ok(value && 'member' in value)
      if (value.type === 'member-reap') view.delete(value.member.id)
      else view.set(value.member.id, value.member)
      assert.deepEqual(sorted([...view.values()]), sorted(catalog.snapshot().members))
    }
    stop.abort()
  })
})
