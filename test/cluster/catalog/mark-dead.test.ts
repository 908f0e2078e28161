import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import { listedMember } from './random.ts'

const catalogWith = (...members: ListedMember[]) => {
  const catalog = createCatalog({ self: listedMember(9).name })
  catalog.apply(members)
  const alive = () => catalog.snapshot().services.map(({ name }) => name)
  return { ...catalog, alive }
}
const startTime = ({ tags }: ListedMember) => Number(tags['timestamp'])

describe('a member that is marked dead before Serf detects it', () => {
  const dead = listedMember(1)
  const { addr } = dead
  const later = startTime(dead) + 60

  test('fails at once, and stays failed while Serf lists it as alive', async () => {
    const catalog = catalogWith(dead, listedMember(2))
    const changes = catalog.changes(new AbortController().signal)
    catalog.markDead([addr], later)
    assert.deepEqual(catalog.alive(), ['web-2'])
    for await (const change of changes) {
      assert.ok(change.type === 'member-failed' && change.member.id === dead.name)
      break
    }
    const { version } = catalog.snapshot()
    catalog.apply([dead, listedMember(2)])
    assert.deepEqual([catalog.alive(), catalog.snapshot().version], [['web-2'], version])
  })

  test('gets its status from Serf again once Serf has detected the death', () => {
    const catalog = catalogWith(dead, listedMember(2))
    catalog.markDead([addr], later)
    catalog.apply([{ ...dead, status: 'left' }, listedMember(2)])
    assert.equal(catalog.snapshot().counts.left, 1)
    catalog.apply([dead, listedMember(2)])
    assert.deepEqual(catalog.alive(), ['web-1', 'web-2'], 'Serf saw it dead and then alive again')
  })

  test('does not affect a newer member at the same address', () => {
    const next = { ...listedMember(2), addr }
    const catalog = catalogWith(dead, next)
    catalog.markDead([addr], startTime(dead) + 0.5)
    assert.deepEqual(catalog.alive(), ['web-2'])
  })

  test('is matched by port if one is given', () => {
    const neighbour = { ...listedMember(2), addr, port: 7948 }
    const catalog = catalogWith({ ...dead, port: 7946 }, neighbour)
    catalog.markDead([`${addr}:7946`, `${addr}:7950`], later)
    assert.deepEqual(catalog.alive(), ['web-2'])
  })

  test('is never this node itself', () => {
    const catalog = catalogWith(listedMember(9), listedMember(2))
    catalog.markDead([listedMember(9).addr], startTime(listedMember(9)) + 60)
    assert.deepEqual(catalog.alive(), ['web-2', 'web-9'])
  })

  test('leaves a stale catalog stale', () => {
    const catalog = catalogWith(dead, listedMember(2))
    catalog.markStale()
    catalog.markDead([addr], later)
    assert.deepEqual([catalog.alive(), catalog.snapshot().stale], [['web-2'], true])
  })
})

describe('a suspected member', () => {
  test('stays a member, but has no service until the suspicion ends', async () => {
    const catalog = catalogWith(listedMember(1), listedMember(2))
    catalog.setSuspected(new Set([listedMember(1).name]))
    assert.deepEqual(catalog.alive(), ['web-2'])
    catalog.apply([listedMember(1), listedMember(2)])
    assert.deepEqual([catalog.alive(), catalog.snapshot().counts.alive], [['web-2'], 2])
    const { version } = catalog.snapshot()
    catalog.setSuspected(new Set([listedMember(1).name]))
    assert.equal(catalog.snapshot().version, version)
    catalog.setSuspected(new Set())
    assert.deepEqual(catalog.alive(), ['web-1', 'web-2'])
  })
})
