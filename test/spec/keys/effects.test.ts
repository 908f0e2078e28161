// Each key that the reference pages promise must arrive where it takes effect: in the request that
// creates the container, or else in what the scheduler, the builder or the node is given.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { selectAttached } from '../../../src/operations/attach/attached-services.ts'
import { planBuild } from '../../../src/operations/images/build-plan.ts'
import { applyClientConfig } from '../../../src/operations/images/client-config.ts'
import { mainImage } from '../../../src/operations/images/service-images.ts'
import { withLocalResources } from '../../../src/operations/project/local-resources.ts'
import { readServiceFiles } from '../../../src/operations/project/service-files.ts'
import { childContainer } from '../../../src/runtime/children/child-container.ts'
import { toChildTask } from '../../../src/runtime/children/child-tasks.ts'
import { replicaContainer } from '../../../src/runtime/replicas/replica-container.ts'
import type { ComposeBuild } from '../../../src/spec/compose/model.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { findUnsupported } from '../../../src/spec/compose/unsupported.ts'
import { childKeys, supportRows } from '../../../src/spec/keys/table.ts'
import { parentNode, volume } from '../../runtime/fixtures.ts'
import { IMAGE, loadProject } from '../compose/load-project.ts'
import { load } from '../load.ts'
import { CHILD_SAMPLES, type Sample, SERVICE_SAMPLES } from './samples.ts'

const FILES = { 'pairs.env': 'A=b\n', 'profile.json': '{ "defaultAction": "SCMP_ACT_ALLOW" }' }
const RESOURCES = 'configs: {text: {file: pairs.env}}\nsecrets: {text: {file: pairs.env}}'

const fieldOf = (outcome: unknown, field: string): unknown =>
  field.split('.').reduce((parent, name) => (parent as Record<string, unknown>)?.[name], outcome)

const formatKeys = (keys: Record<string, string>): string =>
  `{${Object.entries(keys).map(([key, value]) => `${key}: ${value}`)}}`

const testEffects = (
  paths: readonly string[],
  samples: Readonly<Record<string, Sample>>,
  outcomeOf: (keys: Record<string, string>) => Promise<unknown>,
): void => {
  test('each have a sample', () => assert.deepEqual(Object.keys(samples).sort(), paths.toSorted()))

  for (const [path, [value, field]] of Object.entries(samples)) {
    test(`${path} changes ${field}`, async () => {
      const changed = fieldOf(await outcomeOf({ [path.split('.')[0] ?? '']: value }), field)
      assert.notEqual(changed, undefined)
      assert.notDeepEqual(changed, fieldOf(await outcomeOf({}), field))
    })
  }
}

const toBuildOptions = (build: ComposeBuild) =>
  planBuild({
    service: 'web',
    tag: 'app',
    build,
    source: {
      dockerfile: 'FROM app',
      contexts: { ...build.additional_contexts },
      hasOwnIgnoreFile: false,
    },
    engine: { title: '', hasBuildkit: true, hasRecentBuildkit: true, hasContainerdStore: true },
    isRemote: false,
    builderSetting: undefined,
    memory: undefined,
  }).options

describe('the keys of a service that work', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'serfnode-keys-'))
    for (const [name, text] of Object.entries(FILES)) await writeFile(join(folder, name), text)
  })
  after(() => rm(folder, { recursive: true }))

  const outcomeOf = async (keys: Record<string, string>) => {
    const web = formatKeys({ image: 'app', pull_policy: 'refresh', ...keys })
    const text = `services: {web: ${web}, db: {image: db}}\nnetworks: {outside: {external: true}}\n${RESOURCES}`
    const loaded = await loadProject(text, { folder, readOthers: (path) => readFile(path, 'utf8') })
    assert.deepEqual(findUnsupported(loaded), [])
    const configured = await applyClientConfig(loaded, {
      env: { DOCKER_CONFIG: folder },
      engine: {},
    })
    const project = await withLocalResources(configured, ['web'], {
      inspectImage: async () => undefined,
    })
    const files = await readServiceFiles(project, 'web', () => ({}))
    const spec = toServiceSpec(project, 'web', { image: IMAGE, files })
    const { name, body } = replicaContainer(
      { project: 'shop', service: 'web', number: 1, id: 'shop/web/1', intent: 'run', spec },
      { dns: '10.0.0.2', logConfig: undefined, takenNames: new Set(), images: new Map() },
    )
    const { build } = project.services['web'] ?? {}
    return {
      create: body,
      name,
      spec,
      image: mainImage(project, 'web', {}),
      build: build && toBuildOptions(build),
      disabled: project.source.disabledServices,
      attached: selectAttached(project, ['web', 'db'], { services: [] }),
    }
  }

  const working = supportRows().filter(
    ({ path, support: { level, findRejected } }) =>
      // The one value of `isolation` that is accepted is the engine's default.
      level !== 'ignored' &&
      (level !== 'rejected' || (findRejected && !path.endsWith('isolation'))),
  )
  testEffects(
    working.map(({ path }) => path),
    SERVICE_SAMPLES,
    outcomeOf,
  )
})

describe('the keys of a child', () => {
  const files = Object.fromEntries(
    Object.entries(FILES).map(([name, text]) => [`/app/${name}`, text]),
  )

  const outcomeOf = async (keys: Record<string, string>) => {
    const text = `children: {web: ${formatKeys({ image: 'app', ...keys })}, db: {image: db}}\n${RESOURCES}`
    const settings = (await load(text, { files })).settings.children.find(
      ({ name }) => name === 'web',
    )
    assert.ok(settings)
    const node = parentNode()
    const desired = childContainer(settings, node, new Map([['db', [volume('data', '/var')]]]))
    return {
      create: desired.body,
      files: await desired.files?.(),
      task: toChildTask(settings, {
        node,
        listAwaited: ({ needs }) => needs.map((role) => `role ${role}`),
      }),
      settings,
    }
  }

  testEffects(Object.keys(childKeys), CHILD_SAMPLES, outcomeOf)
})
