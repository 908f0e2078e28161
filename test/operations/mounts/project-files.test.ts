import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { withPaths } from '../../../src/operations/mounts/apply-plans.ts'
import { planHostPath } from '../../../src/operations/mounts/plan-host-path.ts'
import {
  planAfterFailedCopy,
  planProjectFile,
} from '../../../src/operations/mounts/plan-project-file.ts'
import { isProjectFile, listProjectMounts } from '../../../src/spec/compose/project-paths.ts'
import { placed } from '../../runtime/replicas/fixtures.ts'
import { loadProject } from '../../spec/compose/load-project.ts'
import { EMPTY, facts, filled, mount } from './fixtures.ts'

const plan = (situation: Parameters<typeof facts>[0], changes = {}) =>
  planProjectFile(mount(changes), facts(situation))
const summarize = ({ result: { hosts, copy } }: ReturnType<typeof plan>) => [hosts, copy]
const has = (hash: string) => ({ '/shop/x': filled(hash) })

test('project files are the relative read-only paths that no service of any profile writes to', async () => {
  const volumes = [
    './conf',
    '../shared',
    './data/part',
    './www',
    './data2',
    '/shop/absolute',
    '~/.ssh',
  ]
  const text = JSON.stringify({
    include: ['sub/other.yaml'],
    services: {
      web: { image: 'a', volumes: volumes.map((path, index) => `${path}:/${index}:ro`) },
      tool: { image: 'a', profiles: ['off'], volumes: ['./data:/a', './www/uploads:/b'] },
    },
  })
  const readOthers = async (path: string) =>
    path.endsWith('other.yaml')
      ? 'services: { sub: { image: a, volumes: ["./x:/x:ro"] } }'
      : Promise.reject()
  const files = listProjectMounts(await loadProject(text, { readOthers })).filter(isProjectFile)
  assert.deepEqual(files.map(({ path }) => path).sort(), [
    '../shared',
    './conf',
    './data2',
    './sub/x',
  ])
})

describe('a project file', () => {
  test('changes the version only from a laptop, and ties the service to no host', () => {
    const before = placed({ of_home: ['path /shop/x', 'device'] })
    const onHost = withPaths(before, [plan({ h1: has('a') })])
    assert.deepEqual([onHost.version, onHost.placement.of_home], [before.version, ['device']])
    const versionOf = (hash: string) => withPaths(before, [plan({ laptop: has(hash) })]).version
    assert.notEqual(versionOf('a'), versionOf('b'))
  })

  test('replaces the empty stand-in that an older version left on the server', () => {
    const situation = { laptop: has('a'), h1: { '/shop/x': EMPTY }, deployed: [{ hosts: ['h1'] }] }
    assert.deepEqual(summarize(plan(situation)), [[], 'a'])
  })

  test("ignores another host's checkout, unless the file places the service", () => {
    const situation = { h1: has('a'), h2: has('b') }
    assert.deepEqual(summarize(plan(situation)), [['h1'], 'a'])
    assert.deepEqual(summarize(plan(situation, { selectsHosts: true })), [['h1', 'h2'], 'a'])
  })

  test('stays on the host whose files are mounted, and up elsewhere says that its own differ', () => {
    const planned = plan({ h1: has('a'), h2: has('b'), deployed: [{ hosts: ['h2'] }] })
    assert.deepEqual(summarize(planned), [['h2'], 'b'])
    assert.match(planned.warning!, /differs from \/shop\/x on h2/)
  })

  test('of a dead host is replaced by that of the host of up, and otherwise keeps its copy', () => {
    const dead = { h2: 'dead' as const, deployed: [{ hosts: ['h2'], copy: 'b' }] }
    assert.deepEqual(summarize(plan({ ...dead, h1: has('a') })), [['h1'], 'a'])
    assert.deepEqual(summarize(plan(dead)), [['h2'], 'b'])
  })

  test('that a checkout lacks stays as it is deployed', () => {
    assert.deepEqual(summarize(plan({ laptop: {}, deployed: [{ copy: 'b' }] })), [[], 'b'])
    const deployed = [{ source: '/srv/x', hosts: ['h2'] }]
    assert.equal(
      plan({ laptop: { '/shop/x': EMPTY }, h2: { '/srv/x': filled() }, deployed }).result.source,
      '/srv/x',
    )
  })

  test('is replaced neither by a placeholder nor by the folder from when it was writable', () => {
    const rest = { h1: { '/srv/serfnode/shop/x': filled('old') }, deployed: [{ copy: 'b' }] }
    assert.deepEqual(summarize(plan({ ...rest, laptop: { '/shop/x': { ...EMPTY, files: 1 } } })), [
      [],
      'b',
    ])
    assert.match(
      plan({ ...rest, laptop: { '/shop/x': EMPTY } }).warning!,
      /an empty folder is mounted/,
    )
  })

  test('that is empty on its host stays mounted there', () => {
    const emptied = {
      h1: { '/shop/x': EMPTY },
      h2: has('old'),
      deployed: [{ hosts: ['h1'], copy: 'a' }],
    }
    for (const situation of [emptied, { ...emptied, laptop: {} }])
      assert.deepEqual(summarize(plan(situation)), [['h1'], 'empty'])
  })

  test('keeps its deployed copy if a new one fails', () => {
    const situation = { h1: has('b'), deployed: [{ hosts: ['h1'], copy: 'a' }] }
    assert.deepEqual(summarize(planAfterFailedCopy(plan(situation), 'failed', facts(situation))), [
      ['h1'],
      'a',
    ])
  })

  test('stays a mount of its host if it is too large, or has a socket', () => {
    for (const [scan, reason] of [
      [{ isTooLarge: true }, /more than 500 MB or 100,000 files/],
      [{ hasSpecialFile: true }, /socket/],
    ] as const) {
      const planned = plan({ h1: { '/shop/x': { ...filled(), ...scan } } })
      assert.deepEqual(summarize(planned), [['h1'], undefined])
      assert.deepEqual(planned.result.lacking, ['h2'])
      assert.match(planned.warning!, reason)
    }
  })

  test('that the laptop cannot read is refused', () => {
    const laptop = { '/shop/x': { type: 'folder', hasContent: true, error: 'EACCES' } as const }
    assert.match(plan({ laptop }).problem!, /cannot be read \(EACCES\)/)
  })
})

describe('an absolute path', () => {
  const absolute = (situation: Parameters<typeof facts>[0], changes = {}) =>
    planHostPath(mount({ path: undefined, ...changes }), facts(situation))

  test('with content rules out the hosts on which it does not exist', () => {
    assert.deepEqual(absolute({ h1: has('a') }).result.lacking, ['h2'])
    assert.equal(absolute({ h1: has('a'), h2: { '/shop/x': EMPTY } }).result.lacking, undefined)
    assert.deepEqual(absolute({ h2: 'dead', deployed: [{ hosts: ['h2'] }] }).result.lacking, ['h1'])
  })

  test("that a global service writes to is each host's own", () => {
    assert.equal(
      absolute({ h1: has('a') }, { isGlobal: true, isReadOnly: false }).result.lacking,
      undefined,
    )
  })

  test('that only the laptop has is refused', () => {
    assert.match(absolute({ laptop: has('a') }).problem!, /write it as \.\/x/)
    assert.equal(absolute({ laptop: {} }).problem, undefined)
  })
})
