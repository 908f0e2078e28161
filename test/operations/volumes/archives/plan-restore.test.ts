import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listCandidates } from '../../../../src/operations/volumes/archives/place-sets.ts'
import {
  planRestore,
  type RestoreOptions,
} from '../../../../src/operations/volumes/archives/plan-restore.ts'
import type { ComposeProject } from '../../../../src/spec/compose/model.ts'
import type { VolumeSet } from '../../../../src/spec/service/volume-sets.ts'
import type { PlacementView } from '../../../../src/views/placement-view.ts'
import { anonymous, manifestOf, named, setOf } from './manifests.ts'

const [DATA, UPLOADS, INNER] = [named('data'), named('uploads', 'shop/shop'), anonymous('a')]
const MANIFEST = manifestOf(setOf(INNER, DATA), setOf(UPLOADS))

const plan = (options: Partial<RestoreOptions>, existing: VolumeSet[] = [], manifest = MANIFEST) =>
  planRestore(manifest, existing, { name: 'shop', ...options })
const names = (...args: Parameters<typeof plan>): string[][] =>
  plan(...args).map(({ volumes }) => volumes.map(({ name }) => name))

describe('a restore', () => {
  test('takes a volume, or else the project, or else a service', () => {
    for (const name of ['shop', 'shop/'])
      assert.deepEqual(names({ name }), [[INNER.name, 'shop_data'], ['shop_uploads']])
    assert.deepEqual(names({ name: 'db' }), [[INNER.name, 'shop_data']])
    assert.deepEqual(names({ name: 'shop/shop' }), [['shop_uploads']])
    assert.deepEqual(names({ name: 'shop_data' }), [['shop_data']])
    assert.throws(() => plan({ name: 'blog' }), /has no project, service or volume blog/)
  })

  test('replaces the anonymous volume that the same replica now has at the same path', () => {
    const existing = [setOf(anonymous('b', 2), anonymous('c', 1, '/logs'), anonymous('d'))]
    assert.deepEqual(names({ name: 'db' }, existing), [['d'.repeat(64), 'shop_data']])
    assert.throws(() => plan({}, existing, manifestOf(setOf(INNER, anonymous('e')))), /two volumes/)
  })

  test("replaces no other service's anonymous volume, and its own by name first", () => {
    const ofCache = { ...anonymous('b'), service: 'shop/cache' }
    assert.deepEqual(names({ name: 'db' }, [setOf(ofCache)]), [[INNER.name, 'shop_data']])
    assert.deepEqual(names({ name: 'db' }, [setOf(anonymous('d'), INNER)]), [
      [INNER.name, 'shop_data'],
    ])
  })

  test('hands over together what is one set today', () => {
    assert.deepEqual(names({}, [setOf(DATA, UPLOADS)]), [[INNER.name, 'shop_data', 'shop_uploads']])
  })

  test('under another name touches no volume of the original', () => {
    const [set] = plan({ as: 'trial' }, [...MANIFEST.sets])
    const [inner, data] = set!.volumes
    assert.notEqual(inner!.name, INNER.name)
    assert.deepEqual(
      [set!.current, inner!.service, data!.name, data!.labels['com.docker.compose.project']],
      [undefined, 'trial/db', 'trial_data', 'trial'],
    )
    assert.throws(
      () => plan({ as: 'trial' }, [], manifestOf(setOf({ ...DATA, name: 'fixed' }))),
      /has a fixed name/,
    )
  })

  test('into a scratch copy gives a volume with a fixed name a new one, and replaces nothing', () => {
    const [fixed, external] = [
      { ...DATA, name: 'fixed' },
      { ...UPLOADS, name: 'shared', labels: {} },
    ]
    const manifest = manifestOf(setOf(fixed), setOf(external))
    const sets = plan({ as: 'copy', ownsAll: true }, [...manifest.sets], manifest)
    assert.deepEqual(
      sets.map(({ current, volumes: [volume] }) => [current, volume!.source, volume!.name]),
      [
        [undefined, 'fixed', 'copy_data'],
        [undefined, 'shared', 'copy_shared'],
      ],
    )
  })

  test('of a list of services takes their sets, whatever the name', () => {
    assert.deepEqual(names({ services: ['db', 'cache'] }), [[INNER.name, 'shop_data']])
    assert.deepEqual(names({ services: [] }), [])
  })

  test("replaces another project's volume only if the Compose file shares it", () => {
    const existing = [setOf(named('data', 'blog/db'))]
    assert.throws(() => plan({}, existing), /shop_data belongs to blog\/db/)
    const project: ComposeProject = {
      name: 'shop',
      services: {},
      volumes: { data: { name: 'shop_data' } },
    }
    assert.equal(plan({ project }, existing).length, 2)
    const withOther = { ...project, volumes: { data: { name: 'shop_other' } } }
    assert.throws(() => plan({ project: withOther }, existing), /belongs to blog\/db/)
  })

  test('goes by the constraints of the file, or without a named host by those of the archive', () => {
    const manifest = manifestOf({
      ...setOf(DATA),
      constraints: [{ key: 'node.hostname', is: true, value: 'old' }],
    })
    const project: ComposeProject = {
      name: 'shop',
      services: { db: { deploy: { placement: { constraints: ['node.hostname == new'] } } } },
    }
    assert.deepEqual(
      [{}, { on: 'h2' }, { project, on: 'h2' }, { project: { ...project, name: 'blog' } }].map(
        (options) => plan(options, [], manifest)[0]!.constraints[0]?.value,
      ),
      ['old', undefined, 'new', 'old'],
    )
  })

  test('leaves a set on its host unless that is lost, and then prefers the host of the archive', () => {
    const hosts = ['up', 'up', 'up', 'gone'].map((state, index) => ({
      id: `h${index + 1}`,
      name: `h${index + 1}`,
      state,
    }))
    const placement = { self: 'h3', hosts } as unknown as PlacementView
    const list = (host: string, is_pinned = false, on?: string) =>
      `${listCandidates(placement, { archived: { ...setOf(DATA), is_pinned }, current: { ...setOf(DATA), host } }, on)}`
    assert.deepEqual(
      [list('h2'), list('h2', false, 'h1'), list('h4'), list('h4', true)],
      ['h2', 'h1', 'h1,h3,h2', 'h3,h1,h2'],
    )
  })
})
