import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { withPaths, withSources } from '../../../src/operations/mounts/apply-plans.ts'
import { planHostPath } from '../../../src/operations/mounts/plan-host-path.ts'
import {
  listFileSources,
  planAfterFailedCopy,
  planProjectFile,
} from '../../../src/operations/mounts/plan-project-file.ts'
import { EMPTY_FOLDER_HASH, type PathScan } from '../../../src/runtime/mounts/probe/scan-path.ts'
import type { ComposeService } from '../../../src/spec/compose/model.ts'
import { placed } from '../../runtime/replicas/fixtures.ts'
import { EMPTY, facts, filled, mount } from './fixtures.ts'

type Situation = Parameters<typeof facts>[0]

const MANAGED = '/srv/serfnode/shop/x'
const at = (scan: PathScan) => ({ '/shop/x': scan })
const own = at(filled())
const large = at({ type: 'folder', hasContent: true, isTooLarge: true })
const plan = (situation: Situation, changes = {}) =>
  planProjectFile(mount(changes), facts(situation))
const origin = (situation: Situation, changes = {}) => {
  const { source, hosts } = plan(situation, changes).result
  return [source, hosts]
}

describe('a project file is looked for', () => {
  const sources = (situation: Situation) => listFileSources(mount(), facts(situation))
  const old = { source: '/old/x', hosts: ['h2'] }

  test('only at its own path if the checkout can supply it', () => {
    assert.deepEqual(sources({ laptop: own, deployed: [old] }), ['/shop/x'])
    assert.deepEqual(sources({ h1: large, deployed: [old] }), ['/shop/x'])
  })

  test('otherwise also where a host mounts that same path', () => {
    const others = [
      { source: '/old/y', path: './y', hosts: ['h2'] },
      { source: '/unmounted/x', hosts: [] },
    ]
    assert.deepEqual(sources({ deployed: [...others, old] }), ['/shop/x', '/old/x'])
  })

  test('from a laptop also in the managed folder, where the user puts one that is too large', () => {
    assert.deepEqual(sources({ laptop: large, deployed: [{ copy: 'b' }] }), ['/shop/x', MANAGED])
    assert.deepEqual(sources({ laptop: {}, deployed: [old] }), ['/shop/x', '/old/x', MANAGED])
  })
})

describe('a project file of a laptop', () => {
  test('replaces the deployed copy, without a warning', () => {
    const { result, copyFrom, warning } = plan({ laptop: own, deployed: [{ copy: 'b' }] })
    assert.deepEqual([result.copy, copyFrom, warning], ['a', 'local', undefined])
  })

  test("gets no warning if the server's is the same", () => {
    assert.equal(plan({ laptop: own, h1: own }).warning, undefined)
  })

  test('changes the source of its own mount, and of no other', () => {
    const volume = (name: string) => ({ type: 'bind', source: `/shop/${name}`, target: `/${name}` })
    const service = { volumes: [volume('x'), volume('x2')] } as ComposeService
    assert.deepEqual(
      withSources(service, [plan({ laptop: own })]).volumes?.map(({ source }) => source),
      [MANAGED, '/shop/x2'],
    )
  })
})

describe('a project file that the checkout lacks', () => {
  test('is an empty folder if no copy of that path is deployed', () => {
    for (const deployed of [[], [{}], [{ path: './other', copy: 'b' }]]) {
      const { result, copyFrom, warning } = plan({ laptop: {}, deployed })
      assert.deepEqual([result.copy, copyFrom], [EMPTY_FOLDER_HASH, 'empty'])
      assert.equal(warning, './x does not exist, so an empty folder is mounted')
    }
    assert.match(plan({ laptop: at(EMPTY) }).warning!, /^\.\/x has no content/)
  })

  test('gets no second warning once it is deployed as empty', () => {
    assert.equal(plan({ laptop: {}, deployed: [{ copy: EMPTY_FOLDER_HASH }] }).warning, undefined)
  })

  test('is left to the engine to refuse with create_host_path: false', () => {
    const options = { mayCreate: false }
    assert.deepEqual(plan({ laptop: {} }, options).result, {
      source: '/shop/x',
      path: './x',
      hosts: [],
    })
    assert.equal(plan({ laptop: own }, options).result.copy, 'a')
  })

  test('is created by the engine on the host of up, and is empty on the others', () => {
    const { result, copyFrom } = plan({})
    assert.deepEqual(
      [result, copyFrom],
      [{ source: '/shop/x', path: './x', hosts: ['h1'], copy: EMPTY_FOLDER_HASH }, 'empty'],
    )
  })

  test("is a host's, without a warning, and its engine may not create it", () => {
    const { result, copyFrom, warning } = plan({ laptop: {}, h2: own })
    assert.deepEqual([result.has_content, copyFrom, warning], [true, { hostId: 'h2' }, undefined])
  })

  test('stays an empty folder of another checkout only from a laptop', () => {
    const old = { h2: { '/old/x': EMPTY }, deployed: [{ source: '/old/x', hosts: ['h2'] }] }
    assert.deepEqual(origin({ ...old, laptop: {} }), ['/old/x', ['h2']])
    assert.deepEqual(origin(old), ['/shop/x', ['h1']])
  })

  test('leaves a host on which it was deleted for one that has it', () => {
    const situation = { laptop: {}, h2: own, deployed: [{ hosts: ['h1'] }] }
    assert.deepEqual(origin(situation), ['/shop/x', ['h2']])
  })

  test('stays an empty folder on the host where the file places its service', () => {
    const situation = { h2: at(EMPTY), deployed: [{ hosts: ['h2'] }] }
    assert.deepEqual(origin(situation, { selectsHosts: true }), ['/shop/x', ['h2']])
  })
})

describe('a project file on a host', () => {
  test('does not go to a host because that mounts another path', () => {
    const deployed = [{ source: '/shop/y', path: './y', hosts: ['h2'] }]
    assert.deepEqual(origin({ h1: own, h2: at(filled('b')), deployed }), ['/shop/x', ['h1']])
  })

  test('that is dead keeps the copy of any of its services, and is not read', () => {
    const deployed = [{ hosts: ['h2'] }, { service: 'other', hosts: ['h2'], copy: 'b' }]
    const { result, copyFrom } = plan({ h2: 'dead', deployed })
    assert.deepEqual([result.copy, result.has_content, copyFrom], ['b', true, undefined])
  })

  test('that is dead makes its service wait if there is no copy', () => {
    const { result, warning } = plan({ h2: 'dead', deployed: [{ hosts: ['h2'] }] })
    assert.deepEqual([result.home, result.lacking, warning], ['h2', ['h1'], undefined])
  })

  test('is marked as too large only if that keeps it from being copied', () => {
    assert.equal(plan({ h1: large }).result.is_too_large, true)
    const { result, warning } = plan({ h1: at({ type: 'other', hasContent: true }) })
    assert.equal(result.is_too_large, undefined)
    assert.match(warning!, /has a socket, device or pipe/)
  })

  test('falls back after a failed copy only to an earlier copy of the same path', () => {
    const copyWith = (...deployed: NonNullable<Situation['deployed']>) => {
      const situation = { h1: own, deployed }
      return planAfterFailedCopy(plan(situation), 'failed', facts(situation)).result.copy
    }
    assert.equal(copyWith({}, { copy: 'b' }), 'b')
    assert.equal(copyWith({ path: './other', copy: 'b' }), undefined)
    assert.equal(copyWith({ copy: 'a' }), undefined)
  })

  test('stays a mount of that host if its first copy fails', () => {
    const { result, warning } = planAfterFailedCopy(plan({ h1: own }), 'failed', facts({ h1: own }))
    assert.deepEqual([result.home, result.lacking, result.has_content], ['h1', ['h2'], true])
    assert.match(warning!, /stays a mount of h1/)
  })

  test('ties its service to that host while it has no copy', () => {
    const spec = placed({ of_home: ['path /shop/x'] })
    assert.deepEqual(withPaths(spec, [plan({ h1: large })]).placement.of_home, ['path /shop/x'])
  })
})

describe('a path of the host', () => {
  const absolute = (situation: Situation, changes = {}) =>
    planHostPath(mount({ path: undefined, ...changes }), facts(situation))

  test('that no host has is recorded without a restriction', () => {
    assert.deepEqual(absolute({}).result, { source: '/shop/x', hosts: [] })
  })

  test('that a global service only reads, or that is relative, rules out the hosts without it', () => {
    assert.deepEqual(absolute({ h1: own }, { isGlobal: true }).result.lacking, ['h2'])
    const relative = { path: './x', isGlobal: true, isReadOnly: false }
    assert.deepEqual(absolute({ h1: own, h2: at(EMPTY) }, relative).result.lacking, ['h2'])
  })

  test('counts as having content on a dead host only for the service that mounts it there', () => {
    const deployed = [
      { service: 'other', hosts: ['h2'] },
      { source: '/other', hosts: ['h2'] },
    ]
    assert.deepEqual(absolute({ h2: 'dead', deployed }).result.hosts, [])
  })

  test('does not count as having content on a host that says it is empty', () => {
    const { result } = absolute({ h2: at(EMPTY), deployed: [{ hosts: ['h2'] }] })
    assert.deepEqual(result, { source: '/shop/x', hosts: [] })
  })

  test('that is part of the system rules out no host', () => {
    const { result } = absolute({ h1: { '/run/x': filled() } }, { source: '/run/x' })
    assert.deepEqual(result, { source: '/run/x', hosts: [] })
  })

  test('is marked as a file if it is one', () => {
    assert.equal(absolute({ h1: at({ ...filled(), type: 'file' }) }).result.is_file, true)
    assert.equal(absolute({ h1: own }).result.is_file, undefined)
  })

  test('that only the laptop has is refused if it is read-only or in the project', () => {
    const isRefused = (source: string, isReadOnly: boolean, h2 = {}) =>
      absolute({ laptop: { [source]: filled() }, h2 }, { source, isReadOnly }).problem !== undefined
    assert.equal(isRefused('/data', true), true)
    assert.equal(isRefused('/shop/x', false), true)
    assert.equal(isRefused('/data', false), false)
    assert.equal(isRefused('/data', true, { '/data': EMPTY }), false)
  })
})
