import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { STATE_TABLE } from '../../src/cluster/catalog/tags.ts'
import { filterTable } from '../../src/cluster/store/filter-table.ts'
import { createPeerFilter } from '../../src/host/peer-filter.ts'
import { isBelowFloor } from '../../src/spec/versions/version-floor.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { engineLabelsOf, type HostVersion } from '../support/host-versions.ts'
import { createSimulation } from './simulation.ts'

const withThird = (version: HostVersion) => {
  const sim = createSimulation(3, 1)
  sim.host('h3').engineLabels = engineLabelsOf(version)
  sim.run(30_000)
  return sim
}

/** What h1 exchanges with the node `member` of h3. */
const exchange = (version: HostVersion, member?: string) => {
  const sim = withThird(version)
  const { table } = sim.host('h1')
  const members = [{ id: member ?? sim.host('h3').member, tags: { [STATE_TABLE]: 'h3' } }] as never
  const catalog = { snapshot: () => ({ members }) } as never
  const filter = createPeerFilter({ self: 'h1', table, catalog, isSyncing: () => false })
  const served = filterTable(table, () =>
    filter.standing(STATE_TABLE, member ?? sim.host('h3').member),
  )
  const first = served.since(undefined)
  table.put('later', 1)
  return {
    isSource: filter.sources(STATE_TABLE, members).length > 0,
    getsTable: first.records.length > 0,
    getsChanges: served.since(first.index).records.length > 0,
    isWoken: served.index() !== first.index,
  }
}

test('the floor is the last release, and a build by hand is not below it', () => {
  const versions = [undefined, '', '1.9.4', '1.17.9', '1.18.0', '1.100.0', '2.0.0', 'dev']
  assert.deepEqual(versions.filter(isBelowFloor), [undefined, '', '1.9.4', '1.17.9'])
})

test('the first upgraded host keeps running a replica that needs the majority', () => {
  const sim = createSimulation(3, 1)
  sim.up('h1', { cron: placed({ is_once: true }) })
  sim.run(20_000)
  const [own = ''] = sim.where('cron')
  const others = sim.hosts.filter(({ id }) => id !== own)
  for (const host of others)
    Object.assign(host, { engineLabels: engineLabelsOf('1.9.4'), wakeAt: 0 })
  sim.run(2_000)
  for (const host of others) host.isOn = false
  sim.host(own).boot()
  sim.run(120_000)
  assert.deepEqual([sim.where('cron'), sim.starts.length], [[own], 1])
})

describe('a running host below the floor', () => {
  test('counts as away, gets no replica, and has the way out as its warning', () => {
    const sim = withThird('1.9.4')
    sim.up('h1', { web: spec({ replicas: 3 }) })
    sim.run(60_000)
    const { hosts, replicas } = toPlacementView(sim.host('h1').view!, 0)
    assert.deepEqual(
      hosts.map(({ state }) => state),
      ['up', 'up', 'gone'],
    )
    assert.match(`${hosts[2]?.warnings}`, /on h3 is older than 1\.18\.0.*docker stop.*upgrade$/)
    assert.deepEqual(
      replicas.filter(({ host }) => host === 'h3'),
      [],
    )
  })

  test('gets the records once, and gives none', () => {
    const once = { isSource: false, getsTable: true, getsChanges: false, isWoken: false }
    assert.deepEqual(exchange('1.9.4'), once)
    assert.deepEqual(exchange('1.0.0'), once)
  })

  test('is an ordinary peer with a new node, as one of the last release is', () => {
    const all = { isSource: true, getsTable: true, getsChanges: true, isWoken: true }
    assert.deepEqual(exchange('1.9.4', 'successor'), all)
    assert.deepEqual(exchange('1.18.0'), all)
  })
})
