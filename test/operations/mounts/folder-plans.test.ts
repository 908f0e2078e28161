import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { FolderLocation } from '../../../src/operations/mounts/locate-folder.ts'
import type { PlacedMount } from '../../../src/operations/mounts/path-facts.ts'
import { listFounders, planDataFolder } from '../../../src/operations/mounts/plan-data-folder.ts'
import { EMPTY_FOLDER_HASH } from '../../../src/runtime/mounts/probe/scan-path.ts'
import { EMPTY, facts, filled, mount } from './fixtures.ts'

type Situation = Parameters<typeof facts>[0]

const MANAGED = '/srv/serfnode/shop/x'
const reader = (changes: Partial<PlacedMount> = {}) => mount({ isData: true, ...changes })
const writer = (changes: Partial<PlacedMount> = {}) => reader({ isReadOnly: false, ...changes })
const folderOf = (mounts: PlacedMount[]) => ({ source: '/shop/x', path: './x', mounts })
const own = { '/shop/x': filled() }
const data = { [MANAGED]: filled('b') }
const emptied = { [MANAGED]: EMPTY }

const on = (hosts: string[], changes: Partial<FolderLocation> = {}): FolderLocation => ({
  source: MANAGED,
  hosts,
  isKnown: true,
  ...changes,
})

/** `added`: where the scheduler would run the service. */
const plan = (
  situation: Situation,
  location: FolderLocation,
  { user = writer(), added = [] as string[] } = {},
) => {
  const placements = new Map([['app', added]])
  const { plans, steps } = planDataFolder(folderOf([user]), location, placements, facts(situation))
  return { ...plans[0]!, steps, noted: steps.map(({ hostId }) => hostId) }
}

describe('a data folder is created on the hosts of', () => {
  const founders = (situation: Situation, location: FolderLocation, mounts: PlacedMount[]) =>
    listFounders(folderOf(mounts), location, facts(situation)).map(({ service }) => service)
  const [web, a, b] = [
    reader({ service: 'web' }),
    writer({ service: 'a' }),
    writer({ service: 'b' }),
  ]

  test('its first writer, or its reader if no writer is deployed', () => {
    assert.deepEqual(founders({ laptop: own }, on([]), [web, a, b]), ['a'])
    assert.deepEqual(founders({ laptop: own }, on([]), [web]), ['web'])
  })

  test('the writers that the file places', () => {
    const placed = ['b', 'c'].map((service) => writer({ service, selectsHosts: true }))
    assert.deepEqual(founders({ laptop: own }, on([]), [a, ...placed]), ['b', 'c'])
  })

  test('all its writers, if up runs on a host', () => {
    assert.deepEqual(founders({}, on([]), [web, a, b]), ['a', 'b'])
  })

  test('a global writer also later, but only if a laptop has content for a managed folder', () => {
    const mounts = [reader({ service: 'web', isGlobal: true }), a, { ...b, isGlobal: true }]
    assert.deepEqual(founders({ laptop: own }, on(['h1']), mounts), ['b'])
    assert.deepEqual(founders({ laptop: {} }, on(['h1']), mounts), [])
    assert.deepEqual(founders({ laptop: own }, on(['h1'], { source: '/old/x' }), mounts), [])
    assert.deepEqual(founders({ h1: own }, on(['h1']), mounts), [])
  })
})

describe('a new data folder', () => {
  const added = ['h2']

  test('ties its service to the host on which it is filled', () => {
    const { result, isNew, warning } = plan({ laptop: own }, on([], { isKnown: false }), { added })
    assert.deepEqual([isNew, warning], [true, undefined])
    assert.deepEqual(result, {
      source: MANAGED,
      path: './x',
      is_data: true,
      has_content: true,
      hosts: ['h2'],
      home: 'h2',
      lacking: ['h1'],
    })
  })

  test('is filled only if the laptop has it', () => {
    assert.equal(plan({ laptop: own }, on([]), { added }).steps[0]?.fillFrom, '/shop/x')
    assert.deepEqual(
      plan({ laptop: {} }, on([]), { added }).steps.map((it) => it.fillFrom),
      [undefined],
    )
  })

  test('is marked as a file if the laptop has one', () => {
    const laptop = { '/shop/x': { ...filled(), type: 'file' as const } }
    assert.equal(plan({ laptop }, on([]), { added }).result.is_file, true)
  })

  test('rules out no host and gets no warning while no host fits', () => {
    const { result, warning } = plan({ laptop: {}, h2: 'dead' }, on([]))
    assert.deepEqual(result, { source: MANAGED, path: './x', is_data: true, hosts: [] })
    assert.equal(warning, undefined)
  })

  test('is refused if the laptop cannot read it, which does not matter for an existing one', () => {
    const laptop = { '/shop/x': { type: 'folder', hasContent: true, error: 'EACCES' } as const }
    assert.match(plan({ laptop }, on([]), { added }).problem!, /cannot be read \(EACCES\)/)
    const { problem, isNew } = plan({ laptop, h1: data }, on(['h1']))
    assert.deepEqual([problem, isNew], [undefined, false])
  })

  test('may start empty, unless its content is only in a deployed copy', () => {
    const problemWith = (deployed: NonNullable<Situation['deployed']>[number], laptop = {}) =>
      plan({ laptop, deployed: [deployed] }, on([]), { added }).problem
    assert.match(problemWith({ copy: 'b' })!, /lacks its content/)
    assert.equal(problemWith({ copy: 'b' }, own), undefined)
    assert.equal(problemWith({ copy: 'b', path: './other' }), undefined)
    assert.equal(problemWith({ copy: 'b', hosts: ['h1'] }), undefined)
    assert.equal(problemWith({ copy: EMPTY_FOLDER_HASH }), undefined)
    assert.equal(problemWith({}), undefined)
  })
})

describe('a host without the data of a folder', () => {
  const both = on(['h1', 'h2'])
  const standIn = { laptop: {}, h1: data, h2: emptied }
  const deployed = [{ source: MANAGED, hosts: ['h2'] }]

  test('is ruled out, unless that very writer has mounted that very folder there', () => {
    const hostsWith = (changes: object) =>
      plan({ ...standIn, deployed: [{ ...deployed[0], ...changes }] }, both).result.hosts
    assert.deepEqual(hostsWith({}), ['h1', 'h2'])
    assert.deepEqual(hostsWith({ service: 'other' }), ['h1'])
    assert.deepEqual(hostsWith({ source: '/old/x' }), ['h1'])
  })

  test('loses a reader to the host with the data, unless each host has its own', () => {
    const resultOf = (user: PlacedMount) => plan({ ...standIn, deployed }, both, { user }).result
    assert.equal(resultOf(reader()).home, 'h1')
    assert.deepEqual(resultOf(reader({ isPerHost: true })).hosts, ['h1', 'h2'])
  })

  test('keeps the folder if no host has data, or if it cannot be asked', () => {
    assert.deepEqual(plan({ laptop: own, h2: emptied }, on(['h2'])).result.hosts, ['h2'])
    assert.deepEqual(plan({ laptop: own, h1: data, h2: 'dead' }, both).result.hosts, ['h1', 'h2'])
  })

  test('gets a writer with data on each host once the user has created the folder there', () => {
    const lacking = (situation: Situation, user: PlacedMount) =>
      plan(situation, on(['h1']), { user }).result.lacking
    assert.equal(lacking(standIn, writer({ isPerHost: true })), undefined)
    assert.deepEqual(lacking({ ...standIn, h2: {} }, writer({ isPerHost: true })), ['h2'])
    assert.deepEqual(lacking(standIn, reader({ isPerHost: true })), ['h2'])
  })

  test('gets such a writer at once only if there is no content anywhere', () => {
    const options = { user: writer({ isPerHost: true }), added: ['h1'] }
    assert.equal(plan({ laptop: {} }, on([]), options).result.lacking, undefined)
    assert.deepEqual(plan({ laptop: own }, on([]), options).result.lacking, ['h2'])
  })
})

describe('the note of a data folder', () => {
  const everywhere = { laptop: own, h1: data, h2: data }

  test('is written on each host that answers and lacks it', () => {
    const notedWith = (note: object) =>
      plan({ ...everywhere, notesOnH2: [{ path: './x', source: MANAGED, ...note }] }, on(['h2']))
        .noted
    assert.deepEqual(notedWith({}), [])
    assert.deepEqual(notedWith({ path: './other' }), ['h2'])
    assert.deepEqual(notedWith({ source: '/old/x' }), ['h2'])
    assert.deepEqual(plan({ ...everywhere, h2: 'dead' }, on(['h1', 'h2'])).noted, ['h1'])
  })

  test('is written only on the host of the command if the others merely have that path', () => {
    const { noted, result } = plan(everywhere, on(['h1', 'h2'], { isKnown: false }))
    assert.deepEqual([noted, 'home' in result], [['h1'], false])
  })

  test('is not written by up on a host, which fills nothing either', () => {
    const notesOnH1 = [{ path: './other', source: '/shop/other' }]
    const location = on([], { source: '/shop/x', isKnown: false })
    assert.deepEqual(
      plan({ h1: { '/shop/x': EMPTY }, notesOnH1 }, location, { added: ['h1'] }).steps,
      [],
    )
  })
})

describe('up warns of a data folder', () => {
  test('that has moved, unless the comparison of a deployed mount does', () => {
    const moved = on(['h1'], { source: '/shop/x', replaces: '/old/x' })
    const warningWith = (source: string) => plan({ h1: own, deployed: [{ source }] }, moved).warning
    assert.match(warningWith('/old/other')!, /the data in \/old\/x is no longer mounted/)
    assert.equal(warningWith('/old/x/y'), undefined)
  })

  test('that is not the one beside the Compose file', () => {
    assert.equal(
      plan({ h1: own, h2: data }, on(['h2'])).warning,
      `./x stays ${MANAGED} on h2, which has the data; /shop/x is not mounted`,
    )
  })

  test('whose local content is too large to compare, and not if there is none', () => {
    const large = { '/shop/x': { type: 'folder', hasContent: true, isTooLarge: true } as const }
    assert.match(plan({ laptop: large, h1: data }, on(['h1'])).warning!, /were not sent/)
    assert.equal(plan({ laptop: {}, h1: data }, on(['h1'])).warning, undefined)
  })
})
