import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import { STATE_TABLE } from '../../src/cluster/catalog/tags.ts'
import type { ProbeState } from '../../src/cluster/rpc/prober.ts'
import { createIdentityGuard } from '../../src/host/identity/identity-guard.ts'
import type { IdentityCluster } from '../../src/host/identity/open-identity.ts'
import { openHostIdentity } from '../../src/host/identity/open-identity.ts'
import { createQuarantine } from '../../src/host/identity/quarantine.ts'
import { CLONE_TAG, RANK_TAG } from '../../src/host/identity/twins.ts'
import { createNotifier } from '../../src/lib/feed.ts'
import type { HostStoreData } from '../../src/runtime/replicas/host-store.ts'
import { hostCodec } from '../../src/scheduler/records/kinds.ts'
import { listedMember } from '../cluster/catalog/random.ts'
import { inspected } from '../runtime/fixtures.ts'
import { untilEqual } from '../support/eventually.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { createMemoryStore, createMemoryTable, runHost } from './fixtures.ts'

const SELF = listedMember(1)
const ORIGINAL = listedMember(2, { tags: { [STATE_TABLE]: 'h1' } })
const OTHER_HOST = listedMember(3, { tags: { [STATE_TABLE]: 'h3' } })
const MACHINE = { hardware: 'this', name: 'h1' }
const COPIED = { id: 'h1', machine: { ...MACHINE, hardware: 'another' } }

/** Starts a machine with `saved` in its store. Its peers have the records of the host h1. */
const start = async (
  t: TestContext,
  saved: Partial<HostStoreData>,
  peers: (typeof SELF)[],
  { isDamaged = false } = {},
) => {
  const records = runHost().table.all()
  const store = createMemoryStore(saved)
  const file = { records: isDamaged ? [] : records, isDamaged, writer: undefined }
  const catalog = createCatalog({ self: SELF.name })
  catalog.apply([SELF, ...peers])
  const tags: Record<string, string | undefined> = {}
  const calls: string[] = []
  const cluster: IdentityCluster = {
    boot: { id: SELF.name, name: 'web-1', serf_ip: SELF.addr, reach: 'hosts' },
    inspect: { NetworkSettings: { ...inspected().NetworkSettings, Networks: {} } },
    catalog,
    probes: {
      of: () => ({ reach: 'reachable', misses: 0 }) as ProbeState,
      changes: createNotifier().changes,
    },
    setTags: (changes) => Object.assign(tags, changes),
    fetchRecords: async () => {
      calls.push(`fetch as ${tags[STATE_TABLE]}`)
      return records
    },
  }
  let now = 0
  const clock = { now: () => (now += 10_000), wall: () => 5_000_000 }
  const session = new AbortController()
  t.after(() => session.abort())
  const common = { cluster, onProblem: () => {}, signal: session.signal }
  const identity = await openHostIdentity({
    ...common,
    storage: {
      store,
      file,
      openTable: async (self) => createMemoryTable(file.records, self),
      hasDamagedFiles: async () => isDamaged,
      remembersPeers: async () => peers.length > 0,
    },
    engine: { readHostId: async () => 'engine', hasReplicas: async () => false },
    machine: MACHINE,
    hasPeer: false,
    now: clock.now,
  })
  const note = (call: string) => async () => void calls.push(call)
  const reopen = (): void => {
    calls.push('reopen')
    session.abort()
  }
  const opened = { ...common, identity, reopen }
  const guard = createIdentityGuard({
    ...opened,
    followDamageWarnings: async () => {},
    onChange: () => {},
  })
  const quarantine = createQuarantine({
    ...opened,
    clock,
    stopContainers: note('stop'),
    removeInheritedFiles: note('remove files'),
    log: recordingLogger(),
  })
  return { identity, saved: store.current, catalog, tags, calls, guard, quarantine }
}

describe('a host that starts', () => {
  test('asks nobody if its machine and its files are the same', async (t) => {
    const { identity, saved, calls } = await start(t, { id: 'h1', machine: MACHINE }, [OTHER_HOST])
    assert.deepEqual(
      [identity.self, identity.isNew, saved().standing, calls],
      ['h1', false, undefined, []],
    )
  })

  test('gets its records and its id back from its peers', async (t) => {
    const { identity, saved, calls } = await start(t, {}, [OTHER_HOST], { isDamaged: true })
    assert.deepEqual([saved().id, calls], ['h1', ['fetch as engine']])
    assert.ok(identity.table.get(hostCodec.key('h1')))
  })

  test('on another machine takes the next generation, if the original is gone', async (t) => {
    const { saved, guard, tags } = await start(t, COPIED, [OTHER_HOST])
    assert.equal(saved().standing, 'unconfirmed')
    void guard.run()
    await untilEqual(() => tags[RANK_TAG], '1')
    assert.deepEqual([saved().standing, saved().machine], [undefined, MACHINE])
  })

  test('on another machine yields to an original that it meets later', async (t) => {
    const { saved, guard, catalog, calls } = await start(t, COPIED, [])
    void guard.run()
    catalog.apply([SELF, ORIGINAL])
    await untilEqual(() => [saved().standing, calls], ['clone', ['reopen']])
  })
})

describe('a clone', () => {
  test('never claims the id of the host, and stops its containers', async (t) => {
    const { quarantine, tags, calls } = await start(t, COPIED, [ORIGINAL], { isDamaged: true })
    assert.deepEqual([quarantine.isActive(), { ...tags }], [true, {}])
    void quarantine.run()
    await untilEqual(() => [tags[CLONE_TAG], calls], ['h1', ['stop']])
  })

  test('becomes a new host by a reset, after it has stopped what it inherited', async (t) => {
    const { quarantine, saved, calls } = await start(t, COPIED, [ORIGINAL])
    await quarantine.decide(SELF.name, { identity: 'reset' })
    assert.deepEqual([calls, quarantine.isActive()], [['stop', 'remove files', 'reopen'], false])
    assert.notEqual(saved().id, 'h1')
  })

  test('deletes nothing for a request to another host, or one that is no decision', async (t) => {
    const { quarantine, calls } = await start(t, COPIED, [ORIGINAL])
    await assert.rejects(quarantine.decide('h1', { identity: 'reset' }), { code: 'conflict' })
    await assert.rejects(quarantine.decide(SELF.name, { drained: true }), { code: 'conflict' })
    assert.deepEqual(calls, [])
  })

  test('takes over only once the original is gone, and keeps its files', async (t) => {
    const { quarantine, catalog, saved, calls } = await start(t, COPIED, [ORIGINAL])
    const takeOver = () => quarantine.decide(SELF.name, { identity: 'takeover' })
    await assert.rejects(takeOver(), { code: 'conflict' })
    catalog.apply([SELF, { ...ORIGINAL, status: 'failed' }])
    await takeOver()
    assert.deepEqual([saved().id, saved().generation, calls], ['h1', 5_000, ['reopen']])
  })
})
