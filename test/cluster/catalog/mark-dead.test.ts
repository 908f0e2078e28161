import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import { listedMember } from './random.ts'

const open = (...members: ListedMember[]) => {
  const catalog = createCatalog({ self: listedMember(9).name })
  catalog.apply(members)
  const alive = () => catalog.snapshot().services.map(({ name }) => name)
  return { ...catalog, alive }
}
const startOf = ({ tags }: ListedMember) => Number(tags['timestamp'])

describe('a member that is known to be dead before Serf finds out', () => {
  const dead = listedMember(1)
  const { addr } = dead
  const later = startOf(dead) + 60

  test('has failed at once, and stays so when Serf lists it as alive', async () => {
    const catalog = open(dead, listedMember(2))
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

  test('is what Serf says when Serf has found out', () => {
    const catalog = open(dead, listedMember(2))
    catalog.markDead([addr], later)
    catalog.apply([{ ...dead, status: 'left' }, listedMember(2)])
    assert.equal(catalog.snapshot().counts.left, 1)
    catalog.apply([dead, listedMember(2)])
    assert.deepEqual(catalog.alive(), ['web-1', 'web-2'], 'Serf had seen it dead, and alive again')
  })

  test('is not the one who has its address since', () => {
    const next = { ...listedMember(2), addr }
    const catalog = open(dead, next)
    catalog.markDead([addr], startOf(dead) + 0.5)
    assert.deepEqual(catalog.alive(), ['web-2'])
  })

  test('is only the one at that port, when there is one', () => {
    const neighbour = { ...listedMember(2), addr, port: 7948 }
    const catalog = open({ ...dead, port: 7946 }, neighbour)
    catalog.markDead([`${addr}:7946`, `${addr}:7950`], later)
    assert.deepEqual(catalog.alive(), ['web-2'])
  })

  test('is never this node itself', () => {
    const catalog = open(listedMember(9), listedMember(2))
    catalog.markDead([listedMember(9).addr], startOf(listedMember(9)) + 60)
    assert.deepEqual(catalog.alive(), ['web-2', 'web-9'])
  })

  test('leaves a catalog stale that was', () => {
    const catalog = open(dead, listedMember(2))
    catalog.markStale()
    catalog.markDead([addr], later)
    assert.deepEqual([catalog.alive(), catalog.snapshot().stale], [['web-2'], true])
  })
})

describe('a member that answers nobody while Serf is not sure yet', () => {
  test('has no service until it is doubted no more, and is a member all the time', async () => {
    const catalog = open(listedMember(1), listedMember(2))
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
