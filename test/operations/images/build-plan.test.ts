import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { applyBuildFlags } from '../../../src/operations/images/build-flags.ts'
import { type BuildRequest, planBuild } from '../../../src/operations/images/build-plan.ts'
import { orderBuilds } from '../../../src/operations/images/service-images.ts'
import type { LoadedProject } from '../../../src/spec/compose/load/open-project.ts'
import type { ComposeBuild } from '../../../src/spec/compose/model.ts'

const OLD = {
  title: 'Docker 20.10.24',
  hasBuildkit: true,
  hasRecentBuildkit: false,
  hasContainerdStore: false,
}
const RECENT = { ...OLD, title: 'Docker 26.1.5', hasRecentBuildkit: true }
const PODMAN = { ...OLD, title: 'Podman 5.4.2', hasBuildkit: false }
const SECRETS = { secrets: [{ source: 'token' }] }

const source = (dockerfile: string, contexts = {}) => ({
  dockerfile,
  contexts,
  hasOwnIgnoreFile: false,
})

const plan = (build: Partial<ComposeBuild>, request: Partial<BuildRequest> = {}) =>
  planBuild({
    service: 'web',
    tag: 'shop-web',
    build: { context: '/shop', ...build },
    source: source('FROM base'),
    engine: OLD,
    isRemote: false,
    builderSetting: undefined,
    memory: undefined,
    ...request,
  })

describe('the builder', () => {
  test('is the classic one unless BuildKit makes a difference', () => {
    assert.equal(plan({ args: { A: 'b' }, provenance: 'false' }).options.buildkit, false)
    for (const build of [SECRETS, { ssh: ['default'] }, { target: 'app' }, { cache_from: ['web'] }])
      assert.equal(plan(build).options.buildkit, true)
  })

  test('is BuildKit for a remote engine, unless the user, the engine or a key is against it', () => {
    const remote = (build = {}, request = {}) =>
      plan(build, { isRemote: true, ...request }).options.buildkit
    assert.equal(remote(), 'if-available')
    assert.equal(remote(SECRETS), true)
    for (const request of [{ builderSetting: '0' }, { engine: PODMAN }, { memory: 1e9 }])
      assert.equal(remote({}, request), false)
    assert.equal(remote({ network: 'own' }), false)
  })

  test('follows DOCKER_BUILDKIT where either can build', () => {
    assert.equal(plan({}, { builderSetting: '1' }).options.buildkit, true)
    assert.equal(plan({ target: 'app' }, { builderSetting: '0' }).options.buildkit, false)
    assert.equal(plan(SECRETS, { builderSetting: '0' }).options.buildkit, true)
  })

  test('is the classic one for what only that can do on this engine', () => {
    const build = { target: 'app', shm_size: '1024' }
    assert.equal(plan(build).options.buildkit, false)
    assert.equal(plan(build, { engine: RECENT }).options.buildkit, true)
    assert.equal(
      plan({ target: 'app', network: 'own' }, { engine: RECENT }).options.buildkit,
      false,
    )
  })
})

describe('a build is refused, naming the engine,', () => {
  const contexts = { base: 'docker-image://base' }
  const cases: [string, Partial<ComposeBuild>, Partial<BuildRequest>, RegExp][] = [
    ['additional_contexts', {}, { source: source('FROM base', contexts) }, /Docker 23.*20\.10\.24/],
    ['shm_size', { ...SECRETS, shm_size: '1024' }, {}, /Docker 23.*20\.10\.24/],
    ['ulimits', { ...SECRETS, ulimits: { nofile: 9 } }, {}, /Docker 23.*20\.10\.24/],
    ['network', { ...SECRETS, network: 'own' }, { engine: RECENT }, /classic builder/],
    ['provenance', { provenance: 'true' }, { engine: RECENT }, /containerd.*26\.1\.5/],
    ['isolation', { isolation: 'hyperv' }, {}, /Windows/],
    ['secrets', SECRETS, { engine: PODMAN }, /BuildKit.*Podman/],
  ]
  for (const [key, build, request, reason] of cases) {
    test(`for ${key}`, () => {
      const message = new RegExp(`^web: build\\.${key} needs .*${reason.source}`)
      assert.throws(() => plan(build, request), { code: 'configuration', message })
    })
  }

  test('but not for additional_contexts if the Dockerfile brings its own frontend', () => {
    const dockerfile = '# syntax=docker/dockerfile:1\nFROM base'
    assert.deepEqual(
      plan({}, { source: source(dockerfile, contexts) }).options.advanced?.contexts,
      contexts,
    )
  })
})

test('a cache that the engine cannot use is skipped with a warning', () => {
  const cache_from = ['one', 'type=registry,ref=two', 'type=local,src=/cache']
  const { options, warnings } = plan({ cache_from, cache_to: ['three'] })
  assert.deepEqual([options.cacheFrom, options.advanced], [['one', 'two'], undefined])
  assert.match(
    warnings.join('\n'),
    /^web: build.cache_from: type=local .*\nweb: build.cache_to: .*20\.10/,
  )
})

describe('build.platforms', () => {
  const both = ['linux/amd64', 'linux/arm64']
  const choose = (platforms: string[], platform: string | undefined, allPlatforms: boolean) =>
    applyBuildFlags(
      { context: '/shop', platforms },
      { allPlatforms },
      { service: 'web', platform, variables: {}, proxies: {} },
    ).platforms

  test('are all built by compose build, and by up only the one that runs', () => {
    assert.deepEqual(choose(both, 'linux/arm64', true), both)
    assert.deepEqual(choose(both, 'linux/arm64', false), ['linux/arm64'])
    assert.deepEqual(choose(both, undefined, false), undefined)
    assert.deepEqual(choose(['linux/arm64'], undefined, false), ['linux/arm64'])
    assert.deepEqual(choose([], 'linux/arm64', true), ['linux/arm64'])
  })

  test("must list the service's platform", () => {
    assert.throws(() => choose(both, 'linux/s390x', false), /does not list linux\/s390x/)
  })
})

describe('services that are contexts', () => {
  const uses = (...names: string[]) => ({
    build: {
      additional_contexts: Object.fromEntries(names.map((name) => [name, `service:${name}`])),
    },
  })
  const order = (services: object, names: string[]): string[] =>
    orderBuilds({ services, source: { inactiveServices: {} } } as LoadedProject, names)

  test('are built first, and once', () => {
    const services = { web: uses('tools', 'base'), tools: uses('base'), base: uses(), db: {} }
    assert.deepEqual(order(services, ['db', 'web', 'base']), ['base', 'tools', 'web'])
  })

  test('need a build, and must not form a cycle', () => {
    assert.throws(
      () => order({ web: uses('db'), db: {} }, ['web']),
      /web: .*no service db has a build/,
    )
    assert.throws(() => order({ a: uses('b'), b: uses('a') }, ['a']), /cycle: a, b, a/)
  })
})
