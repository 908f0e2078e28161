import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listDeployedMounts } from '../../../src/operations/mounts/deployed-mounts.ts'
import {
  groupDataFolders,
  listFolderSources,
  locateFolder,
} from '../../../src/operations/mounts/locate-folder.ts'
import { EMPTY, facts, filled, mount } from './fixtures.ts'

const MANAGED = '/srv/serfnode/shop/x'
const writer = (path: string) =>
  mount({ path: `./${path}`, source: `/shop/${path}`, isData: true, isReadOnly: false })
const FOLDER = { source: '/shop/x', path: './x', mounts: [writer('x')] }
const own = { '/shop/x': filled() }
const NEW = [MANAGED, []]

const locate = (situation: Parameters<typeof facts>[0]) => {
  const { source, hosts } = locateFolder(FOLDER, facts(situation))
  return [source, hosts]
}

test('a data folder has its own parts, and neither a neighbour nor an absolute mount around it', () => {
  const around = mount({ source: '/shop', path: undefined, isData: true })
  const mounts = [
    around,
    mount({ source: '/shop/conf', path: './conf' }),
    writer('x/y'),
    writer('x'),
    writer('x2'),
  ]
  assert.deepEqual(
    groupDataFolders(mounts, mounts).map((each) => [each.path, each.mounts.map((it) => it.path)]),
    [
      ['./x', ['./x/y', './x']],
      ['./x2', ['./x2']],
    ],
  )
})

describe('the place of a data folder', () => {
  test('is looked for in the managed folder only from a laptop', () => {
    assert.deepEqual(listFolderSources(FOLDER, facts({ laptop: {} })), ['/shop/x', MANAGED])
    assert.deepEqual(listFolderSources(FOLDER, facts({})), ['/shop/x'])
  })

  test('is beside the Compose file for a new one on a host', () => {
    assert.deepEqual(locate({}), ['/shop/x', []])
  })

  test('is a managed folder with content, also without a record of it', () => {
    assert.deepEqual(locateFolder(FOLDER, facts({ laptop: own, h2: { [MANAGED]: filled() } })), {
      source: MANAGED,
      hosts: ['h2'],
      isKnown: true,
    })
  })

  test('is new once the user has run down and deleted it, and not after only one of these', () => {
    const notesOnH2 = [{ path: './x', source: MANAGED }]
    const deployed = [{ source: MANAGED, hosts: ['h2'] }]
    assert.deepEqual(locate({ laptop: own, notesOnH2 }), NEW)
    assert.deepEqual(locate({ laptop: own, notesOnH2, deployed }), [MANAGED, ['h2']])
    assert.deepEqual(locate({ laptop: own, notesOnH2, h2: { [MANAGED]: EMPTY } }), [
      MANAGED,
      ['h2'],
    ])
  })

  test('stays on a host that does not answer', () => {
    const deployed = [{ source: '/old/x', hosts: ['h2'] }]
    assert.deepEqual(locate({ laptop: own, h2: 'dead', deployed }), ['/old/x', ['h2']])
  })

  test('is an empty folder of another checkout only while it is mounted, and only for a laptop', () => {
    const h2 = { '/old/x': EMPTY }
    const deployed = [{ source: '/old/x', hosts: ['h2'] }]
    assert.deepEqual(locate({ laptop: {}, h2, deployed }), ['/old/x', ['h2']])
    assert.deepEqual(
      locate({ laptop: {}, h2, notesOnH2: [{ path: './x', source: '/old/x' }] }),
      NEW,
    )
    assert.deepEqual(locate({ h2, deployed }), ['/shop/x', []])
  })

  test("does not move to the server's folder at the laptop's own path", () => {
    const h1 = { ...own, '/old/x': filled('b') }
    const deployed = [{ source: '/old/x', hosts: ['h1'] }]
    assert.deepEqual(locate({ laptop: own, h1, deployed }), ['/old/x', ['h1']])
  })

  test('is not taken from an absolute mount', () => {
    const deployed = [{ source: '/data', path: undefined, hosts: ['h1'] }]
    assert.deepEqual(locate({ laptop: own, h1: { '/data/x': filled() }, deployed }), NEW)
  })

  test('is not taken from a neighbour', () => {
    const deployed = [{ source: '/old/x2', path: './x2', hosts: ['h1'] }]
    assert.deepEqual(locate({ laptop: own, h1: { '/old/x': filled() }, deployed }), NEW)
  })

  test('is never the folder that has the data of all projects', () => {
    const parent = { source: '/', path: '..', mounts: [] }
    const deployed = [{ source: MANAGED, hosts: ['h1'] }]
    const known = facts({ laptop: {}, h1: { '/srv/serfnode': filled() }, deployed })
    assert.equal(locateFolder(parent, known).source, '/srv/serfnode/shop/_parent')
  })

  test('leaves out a host that has noted another place', () => {
    const situation = {
      laptop: own,
      h1: { '/old/x': filled() },
      h2: { '/older/x': filled('b') },
      deployed: [{ source: '/old/x', hosts: ['h1'] }],
      notesOnH2: [{ path: './x', source: '/older/x' }],
    }
    assert.deepEqual(locate(situation), ['/old/x', ['h1']])
  })
})

describe('the deployed mounts', () => {
  const cluster = { self: 'h1', hosts: [{ id: 'h1' }, { id: 'h2' }] }
  const container = (service: string, Source: string, labels = {}) => ({
    Labels: { 'com.docker.compose.service': service, ...labels },
    Mounts: [
      { Type: 'bind' as const, Source, Destination: '/x', RW: true },
      { Type: 'volume' as const, Source: '/volumes/v/_data', Destination: '/v', RW: true },
    ],
  })

  test('are the records, and the bind mounts of the lasting containers of services without one', () => {
    const services = [{ name: 'db', mounts: [{ source: '/db/x', target: '/x', hosts: ['h2'] }] }]
    const containers = [
      container('db', '/stale/x'),
      container('app', '/once/x', { 'com.docker.compose.oneoff': 'True' }),
      container('app', '/old/x'),
    ]
    assert.deepEqual(listDeployedMounts([writer('x')], { services, containers, cluster }), [
      { service: 'db', source: '/db/x', target: '/x', path: undefined, hosts: ['h2'] },
      { service: 'app', source: '/old/x', target: '/x', path: './x', hosts: ['h1'] },
    ])
  })

  test('are on no host that was removed from the cluster', () => {
    const mounts = [{ source: '/shop/x', target: '/x', hosts: ['removed', 'h2'] }]
    const deployment = { services: [{ name: 'app', mounts }], containers: [], cluster }
    assert.deepEqual(listDeployedMounts([], deployment)[0]?.hosts, ['h2'])
  })
})
