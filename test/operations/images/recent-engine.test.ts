// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type OtherEngine, startOtherEngine } from '../../support/engines/start.ts'
import { BASE } from '../../support/images.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openRegistry, relayArgs, type TestRegistry } from '../../support/registry.ts'
import { FOREIGN_ARCH, NATIVE_ARCH } from '../../support/registry-image.ts'
import { type BuildFixture, openBuildFixture } from './build-fixture.ts'
import { testCommonBuildKeys } from './build-stories.ts'

const PLATFORMS = [`linux/${NATIVE_ARCH}`, `linux/${FOREIGN_ARCH}`]

/** Starts Debian 13's Docker, with a registry, for the tests of the enclosing `describe`. */
const useEngine = (daemonConfig: object) => {
  const opened = {} as { engine: OtherEngine; registry: TestRegistry; fixture: BuildFixture }
  before(async () => {
    opened.engine = await startOtherEngine('debian-13', { images: [BASE], daemonConfig })
    const socketPath = join(opened.engine.folder, 'registry.sock')
    opened.registry = await openRegistry({ socketPath })
    opened.fixture = await openBuildFixture('recent', join(opened.engine.folder, 'docker.sock'))
    await opened.fixture.docker(...relayArgs(socketPath))
  })
  after(async () => {
    opened.registry?.close()
    await opened.fixture?.close()
    await opened.engine?.close()
  })
  return opened
}

describe('compose build on a recent Docker', { skip: noLab() }, () => {
  const opened = useEngine({})

  testCommonBuildKeys(() => opened.fixture)

  test('additional contexts are folders, images and other services, which are built first', async () => {
    const {
      fixture: { begin, compose, run, write },
      registry,
    } = opened
    const additional_contexts = {
      base: 'service:base',
      shared: './shared',
      'alpine:latest': `docker-image://${registry.at}/public`,
    }
    const build = { context: 'app', additional_contexts, extra_hosts: ['here=host-gateway'] }
    await begin(
      {
        services: {
          app: { build },
          base: { build: { context: 'base', secrets: ['word'] }, profiles: ['never'] },
        },
        secrets: { word: { file: 'word' } },
      },
      {
        'base/Dockerfile': `FROM ${BASE}\nRUN --mount=type=secret,id=word cp /run/secrets/word /base`,
        word: 'first',
        'shared/kept': 'shared',
        'shared/ignored': '',
        'shared/.dockerignore': 'ignored\n.dockerignore',
        'app/Dockerfile': `FROM base\nCOPY --from=shared . /shared\nCOPY --from=alpine /from /
RUN getent hosts here >/hosts`,
      },
    )
    await compose(['build'])
    const facts = 'echo $(cat /base) $(ls -A /shared) $(cat /from) $(cat /hosts)'
    assert.match(await run('app', facts), /^first kept the registry [\d.]+ here$/)
    await write({ 'base/Dockerfile': `FROM ${BASE}\nRUN echo second >/base` })
    await compose(['build', 'app'])
    assert.equal(await run('app', 'cat /base'), 'second')
  })

  test('--pull refreshes base images, and does not look for the image of a service', async () => {
    const {
      fixture: { begin, compose, run },
      registry,
    } = opened
    const from = `FROM ${registry.at}/public_moving AS moving\n`
    const services = {
      base: { build: { dockerfile_inline: `${from}FROM scratch\nCOPY --from=moving /from /base` } },
      app: {
        build: {
          dockerfile_inline: `${from}FROM base\nCOPY --from=moving /from /app`,
          additional_contexts: { base: 'service:base' },
        },
      },
      reader: {
        build: {
          dockerfile_inline: `FROM ${BASE}\nCOPY --from=app /base /app /seen/`,
          additional_contexts: { app: `docker-image://${opened.fixture.project}-app` },
        },
      },
    }
    await begin({ services })
    for (const text of ['old', 'new']) {
      await registry.publish('public_moving', { text })
      await compose(['build', '--pull', 'app'])
      await compose(['build', 'reader'])
      assert.equal(await run('reader', 'cat /seen/*'), text + text)
    }
  })

  test('cache_from reads the inline cache of an image that was pushed', async () => {
    const {
      fixture: { begin, compose, docker },
      registry,
    } = opened
    const image = `${registry.at}/public_cached`
    const dockerfile_inline = `FROM ${registry.at}/public\nWORKDIR /made`
    const build = { dockerfile_inline, cache_to: ['type=inline'], cache_from: [image] }
    await begin({ services: { app: { image, build } } })
    assert.doesNotMatch(await compose(['build', '--push']), /WORKDIR \/made\n ---> Using cache/)
    await docker('rmi', image)
    await docker('builder', 'prune', '-af')
    assert.match(await compose(['build']), /WORKDIR \/made\n ---> Using cache/)
  })

  test('what the engine has not been set up for is refused, with its version or setting', async () => {
    const { begin, tryCompose } = opened.fixture
    const refusal = async (keys: object): Promise<string> => {
      await begin({ services: { app: { build: { dockerfile_inline: `FROM ${BASE}`, ...keys } } } })
      const { code, stderr } = await tryCompose(['build'])
      assert.equal(code, 1)
      return stderr
    }
    const needsStore = `needs containerd's image store; this engine is Docker ${opened.engine.version}`
    assert.ok((await refusal({ platforms: PLATFORMS })).includes(`build.platforms ${needsStore}`))
    assert.ok((await refusal({ sbom: true })).includes(`build.sbom ${needsStore}`))
    assert.match(await refusal({ privileged: true }), /daemon.json: .*"security-insecure": true/)
  })
})

describe("compose build with containerd's image store", { skip: noLab() }, () => {
  const opened = useEngine({
    features: { 'containerd-snapshotter': true },
    builder: { entitlements: { 'security-insecure': true } },
  })

  test('builds all platforms, with provenance, and exports its cache to a registry', async () => {
    const {
      fixture: { begin, compose },
      registry,
    } = opened
    await registry.publish('public_both', { text: 'both', arches: [NATIVE_ARCH, FOREIGN_ARCH] })
    const build = {
      dockerfile_inline: `FROM ${registry.at}/public_both\nWORKDIR /made`,
      platforms: PLATFORMS,
      provenance: 'mode=max',
      privileged: true,
      cache_to: [`type=registry,ref=${registry.at}/public_cache,mode=max`],
    }
    await begin({ services: { app: { image: `${registry.at}/public_built`, build } } })
    await compose(['build', '--push'])
    const { manifests } = registry.manifest('public_built')
    assert.deepEqual(
      manifests
        .map(({ platform }: { platform: { architecture: string } }) => platform.architecture)
        .sort(),
      ['amd64', 'arm64', 'unknown', 'unknown'],
    )
    assert.ok(registry.tags().includes('public_cache:latest'))
  })
})
