import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { createSharedTables } from '../../src/agent/cluster/shared-tables.ts'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import type { Member } from '../../src/cluster/catalog/member.ts'
import { STATE_TABLE } from '../../src/cluster/catalog/tags.ts'
import { filterTable } from '../../src/cluster/store/filter-table.ts'
import { createTable } from '../../src/cluster/store/table.ts'
import { createPeerFilter } from '../../src/host/peer-filter.ts'
import { untilAborted } from '../../src/lib/time.ts'
import { hostSpecCodec } from '../../src/scheduler/records/kinds.ts'
import { listedMember } from '../cluster/catalog/random.ts'
import { untilEqual } from '../support/eventually.ts'

/** The members of the hosts h2 and h3, and one without a host id. */
const [SECOND, THIRD, PLAIN] = ['web-2.000002', 'web-3.000003', 'web-4.000004']

/** The filter of h1. */
const setUp = (options: Partial<Parameters<typeof createPeerFilter>[0]> = {}) => {
  const table = createTable({ by: 'h1', incarnation: 'a', now: Date.now })
  table.put('password', 'secret')
  table.put(hostSpecCodec.key('h2'), { isDrained: true })
  const catalog = createCatalog({ self: 'web-1.000001' })
  const hosts = [2, 3].map((n) => listedMember(n, { tags: { [STATE_TABLE]: `h${n}`, kv: '1' } }))
  catalog.apply([...hosts, listedMember(4)])
  const peerFilter = createPeerFilter({
    self: 'h1',
    table,
    catalog,
    isSyncing: () => false,
    ...options,
  })
  const open = (name: string, peer: string) =>
    filterTable(table, () => peerFilter.standing(name, peer))
  return {
    catalog,
    peerFilter,
    open,
    read: (name: string, peer: string) =>
      open(name, peer)
        .since(undefined)
        .records.map(({ key }) => key),
    sources: (name: string) =>
      peerFilter
        .sources(name, catalog.snapshot().members)
        .map(({ id }) => id)
        .sort(),
    remove: (host: string, member: string) =>
      table.put(hostSpecCodec.key(host), { removed: { member, at: 1 } }),
  }
}

describe('a removed host', () => {
  test('reads only the record of its removal, while a drained host reads all', () => {
    const { read, remove } = setUp()
    remove('h3', THIRD)
    assert.deepEqual(read(STATE_TABLE, THIRD), [hostSpecCodec.key('h3')])
    assert.deepEqual(read('kv', THIRD), [])
    assert.ok(read(STATE_TABLE, SECOND).includes('password'))
  })

  test('is cut off in the middle of a long poll, and is not woken by later changes', () => {
    const { open, remove } = setUp()
    const [polled, other] = [open('kv', THIRD), open('kv', SECOND)]
    const before = polled.index()
    remove('h3', THIRD)
    const { index, records } = polled.since(before)
    remove('h9', 'gone')
    assert.deepEqual([records, polled.index()], [[], index])
    assert.notEqual(other.index(), before)
  })

  test('cannot read the records by having no host id', () => {
    const { read, remove } = setUp()
    assert.ok(read(STATE_TABLE, PLAIN).includes('password'))
    remove('h3', THIRD)
    for (const peer of [PLAIN, 'stranger'])
      assert.throws(() => read(STATE_TABLE, peer), { code: 'not-known', retryable: true })
    assert.ok(read('kv', PLAIN).includes('password'))
  })

  test('is no source of changes, with or without its host id, and takes none itself', () => {
    const { sources, remove } = setUp()
    remove('h3', 'an-earlier-member')
    assert.deepEqual(sources('kv'), [SECOND, PLAIN])
    remove('h4', PLAIN)
    assert.deepEqual(sources('kv'), [SECOND])
    remove('h1', 'web-1.000001')
    assert.deepEqual(sources(STATE_TABLE), [])
  })

  test('is neither served nor polled by the tables that a node shares', async (t) => {
    const { catalog, peerFilter, remove } = setUp()
    remove('h3', THIRD)
    const folder = await mkdtemp(join(tmpdir(), 'sntest-tables-'))
    const stop = new AbortController()
    const polled: string[] = []
    const fetch = async ({ id }: Member): Promise<Buffer> => {
      polled.push(id)
      await untilAborted(stop.signal)
      throw stop.signal.reason
    }
    const tables = await createSharedTables({
      boot: { id: 'web-1.000001', name: 'web-1' } as never,
      catalog,
      channel: { fetch },
      peerFilter: () => peerFilter,
      onTables: () => {},
      onProblem: () => {},
      kvFile: join(folder, 'kv.json'),
      signal: stop.signal,
    })
    const running = tables.run()
    t.after(async () => {
      stop.abort()
      await running
      await rm(folder, { recursive: true })
    })
    await tables.kv.put('password', 'secret')
    const count = (peer?: string) => tables.table('kv', peer)?.since(undefined).records.length
    assert.deepEqual([count(), count(SECOND), count(THIRD)], [1, 1, 0])
    assert.equal(tables.table('other', SECOND), undefined)
    await untilEqual(() => polled, [SECOND])
  })
})

describe('a host takes no changes', () => {
  test('from a clone of another host', () => {
    const { sources } = setUp({ isOutranked: ({ id }) => id === SECOND })
    assert.deepEqual(sources(STATE_TABLE), [THIRD, PLAIN])
  })

  test('of other tables until the records have told it whether it was removed', () => {
    const { sources } = setUp({ isSyncing: () => true })
    assert.deepEqual([sources('kv'), sources(STATE_TABLE)], [[], [SECOND, THIRD, PLAIN]])
  })
})
