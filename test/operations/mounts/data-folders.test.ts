import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listDeployedMounts } from '../../../src/operations/mounts/deployed-mounts.ts'
import { groupDataFolders, locateFolder } from '../../../src/operations/mounts/locate-folder.ts'
import { managedSource, type PlacedMount } from '../../../src/operations/mounts/path-facts.ts'
import { listFounders, planDataFolder } from '../../../src/operations/mounts/plan-data-folder.ts'
import { EMPTY, facts, filled, mount } from './fixtures.ts'

const MANAGED = '/srv/serfnode/shop/x'
const writer = (changes: Partial<PlacedMount> = {}) =>
  mount({ isData: true, isReadOnly: false, ...changes })
const own = { '/shop/x': filled() }

/** The scheduler would choose h1, and both hosts for a global service. */
const plan = (situation: Parameters<typeof facts>[0], mounts = [writer()]) => {
  const known = facts(situation)
  const folder = groupDataFolders(mounts, mounts)[0]!
  const location = locateFolder(folder, known)
  const founders = listFounders(folder, location, known)
  const placements = new Map(
    founders.map(({ service, isGlobal }) => [service, isGlobal ? ['h1', 'h2'] : ['h1']]),
  )
  const { plans, steps } = planDataFolder(folder, location, placements, known)
  const { result, warning, problem } = plans.at(-1)!
  const fills = steps.flatMap(({ hostId, fillFrom }) => (fillFrom ? hostId : []))
  return { ...result, warning, problem, steps, fills, summary: [result.source, result.home, fills] }
}

describe('a data folder from a laptop', () => {
  test('is filled on the host of its service, and its parts stay inside it', () => {
    const part = mount({ service: 'reader', isData: true, source: '/shop/x/y', path: './x/y' })
    const { summary, lacking } = plan({ laptop: own }, [writer(), part])
    assert.deepEqual([summary, lacking], [[`${MANAGED}/y`, 'h1', ['h1']], ['h2']])
  })

  test('is not filled again while its host is dead, or after the service has emptied it', () => {
    const deployed = [{ source: MANAGED, hosts: ['h2'] }]
    for (const h2 of ['dead', { [MANAGED]: EMPTY }] as const)
      assert.deepEqual(plan({ laptop: own, h2, deployed }).summary, [MANAGED, 'h2', []])
  })

  test("stays where a colleague's deployment has its data, also after down", () => {
    const [source, h2] = ['/home/other/x', { '/home/other/x': filled('b') }]
    for (const record of [
      { deployed: [{ source, hosts: ['h2'] }] },
      { notesOnH2: [{ source, path: './x' }] },
    ])
      assert.deepEqual(plan({ laptop: own, h2, ...record }).summary, [source, 'h2', []])
  })

  test('is found through a part of it that is deployed', () => {
    const deployed = [{ source: '/old/x/y', path: './x/y', hosts: ['h2'] }]
    assert.deepEqual(plan({ laptop: own, h2: { '/old/x': filled() }, deployed }).summary, [
      '/old/x',
      'h2',
      [],
    ])
  })

  test('is what the user has put on the server, but not an empty stand-in there', () => {
    assert.deepEqual(plan({ laptop: own, h1: own }).summary, ['/shop/x', undefined, []])
    const standIn = { laptop: own, h1: { '/shop/x': EMPTY }, deployed: [{ hosts: ['h1'] }] }
    assert.deepEqual(plan(standIn).summary, [MANAGED, 'h1', ['h1']])
  })

  test('gets a warning only if it has changed since it was sent', () => {
    const sentAs = (sent: string) =>
      plan({
        laptop: own,
        h2: { [MANAGED]: filled('c') },
        notesOnH2: [{ source: MANAGED, path: './x', sent }],
      }).warning
    assert.equal(sentAs('a'), undefined)
    assert.match(sentAs('b')!, /were not sent.*:ro/)
  })

  test('is not noted as sent if the server had it', () => {
    assert.deepEqual(plan({ laptop: own, h1: own }).steps[0]?.note, {
      path: './x',
      source: '/shop/x',
    })
  })

  test('that was a copy is not created by a checkout without its content', () => {
    const deployed = [{ copy: 'a' }]
    assert.match(plan({ laptop: {}, deployed }).problem!, /lacks its content/)
    assert.equal(plan({ laptop: own, deployed }).problem, undefined)
  })

  test('that seems new says which host could not be asked', () => {
    assert.match(plan({ laptop: own, h2: 'dead' }).warning!, /h2 could not be asked/)
  })

  test('of a global service is filled on each host that lacks it', () => {
    const global = [writer({ isGlobal: true, isPerHost: true, selectsHosts: true })]
    assert.match(plan({ laptop: own }, global).warning!, /h1 and h2 each get their own/)
    assert.deepEqual(plan({ laptop: own, h1: { [MANAGED]: filled() } }, global).fills, ['h2'])
  })

  test("never leaves its project's folder on the host", () => {
    assert.equal(managedSource('shop', '../../etc'), '/srv/serfnode/shop/_parent/_parent/etc')
  })
})

describe('a data folder on the host of up', () => {
  const from = (source: string) => ({ deployed: [{ source, hosts: ['h1'] }] })

  test('rules out a host that has only an empty one', () => {
    assert.deepEqual(plan({ h1: own, h2: { '/shop/x': EMPTY } }).lacking, ['h2'])
  })

  test('ends the use of an empty stand-in by a reader, but leaves a writer its emptied folder', () => {
    const situation = { h1: own, h2: { '/shop/x': EMPTY }, deployed: [{ hosts: ['h2'] }] }
    assert.deepEqual(plan(situation, [mount({ isData: true })]).lacking, ['h2'])
    assert.equal(plan(situation).home, 'h2')
  })

  test('rules out a host that lacks the part which a service mounts', () => {
    const part = writer({ service: 'db', source: '/shop/x/y', path: './x/y' })
    assert.deepEqual(
      plan({ h1: { ...own, '/shop/x/y': filled() }, h2: own }, [writer(), part]).lacking,
      ['h2'],
    )
  })

  test('follows a project that was moved with its data, but not a checkout without it', () => {
    const old = { '/old/x': filled() }
    assert.equal(plan({ h1: { ...old, ...own }, ...from('/old/x') }).source, '/shop/x')
    assert.equal(plan({ h1: { ...old, '/shop/x': EMPTY }, ...from('/old/x') }).source, '/old/x')
  })

  test('that was moved is noted anew for laptops', () => {
    const notesOnH1 = [{ path: './x', source: '/old/x' }]
    assert.equal(
      plan({ h1: { ...own, '/old/x': filled() }, notesOnH1 }).steps[0]?.note.source,
      '/shop/x',
    )
  })

  test('never replaces one that was filled from a laptop', () => {
    assert.equal(plan({ h1: { ...own, [MANAGED]: filled() }, ...from(MANAGED) }).source, MANAGED)
  })
})

test('a mount of Compose or of an older version is recognised by its service, target and name', () => {
  const pathOf = (Source: string, Destination: string) => {
    const containers = [
      {
        Labels: { 'com.docker.compose.service': 'app' },
        Mounts: [{ Type: 'bind' as const, Source, Destination, RW: true }],
      },
    ]
    return listDeployedMounts([writer()], {
      services: [],
      containers,
      cluster: { self: 'h1', hosts: [] },
    })[0]?.path
  }
  assert.deepEqual(
    [pathOf('/old/x', '/x'), pathOf('/old/xx', '/x'), pathOf('/old/x', '/y')],
    ['./x', undefined, undefined],
  )
})
