import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'
import { imageFingerprint } from '../../../src/drivers/docker/image-fingerprint.ts'
import type { DeployedImageView } from '../../../src/operations/images/cluster-images.ts'
import {
  describeChoice,
  findProjectImages,
  type ImageSearch,
} from '../../../src/operations/images/find-images.ts'
import { toImageInfo } from '../../../src/operations/images/image-info.ts'
import type { ImageUse } from '../../../src/operations/images/service-images.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'

const DIGEST = 'web@sha256:d'
const BOTH = ['amd64', 'arm64']
const use: ImageUse = {
  service: 'web',
  ref: 'web',
  platform: undefined,
  policy: { type: 'default' },
  isNamed: true,
}

const image = (Id: string, Architecture = 'amd64', RepoDigests: string[] = []): ImageInspect => ({
  ...{ Id, Architecture, RepoDigests, RepoTags: [], Os: 'linux', Size: 0, Created: '2026-01-01' },
  RootFS: { Layers: [Id] },
  Config: { Env: [], Labels: {}, ExposedPorts: {}, Volumes: {}, Cmd: null, Entrypoint: null },
})

/** The first image has the name. */
const engine = (...images: (ImageInspect | undefined)[]) => ({
  inspectImage: async (ref: string) =>
    ref === 'web' ? images[0] : images.find((each) => each?.Id === ref),
})

const [good, broken] = [image('good'), image('broken')]

const deployment = (of: ImageInspect, changes: Partial<DeployedImageView> = {}) => ({
  ...{ image: 'web', image_id: of.Id, image_mark: imageFingerprint(of), image_arch: 'amd64' },
  ...{ host: 'h1', is_single_arch: false, is_overridden: false },
  ...changes,
})

const find = async (deployed: DeployedImageView | undefined, search: Partial<ImageSearch>) => {
  const defaults = { docker: engine(), otherEngines: [], hasUnreachableHost: false }
  const cluster = { architectures: ['amd64'], findDeployed: () => deployed }
  const [found] = (await findProjectImages([use], { ...defaults, ...cluster, ...search })).values()
  return { ...found!, notice: describeChoice(use, found!) }
}

describe('the image that up takes for a name', () => {
  test("is the deployed one, and up says so if this host's tag is another", async () => {
    const hosts = { docker: engine(broken), otherEngines: [engine(broken, good)] }
    const found = await find(deployment(good), hosts)
    assert.equal(found.image, good)
    assert.match(
      found.notice ?? '',
      /from h1 \(good\), and not this host's broken.*docker tag broken web/,
    )
    assert.equal((await find(deployment(good), { docker: engine(good) })).notice, undefined)
  })

  test("is this host's if a user has set the name since, or it was never deployed", async () => {
    for (const deployed of [deployment(good, { is_overridden: true }), undefined]) {
      const found = await find(deployed, { docker: engine(broken, good) })
      assert.deepEqual([found.image, found.notice], [broken, undefined])
    }
  })

  test('is missing if users have removed the name from every host', async () => {
    const found = await find(deployment(good), { docker: engine(undefined, good) })
    assert.equal(found.image, undefined)
  })

  test('is another one, with a warning, if only a host that is away has the deployed one', async () => {
    const found = await find(deployment(good), { docker: engine(broken), hasUnreachableHost: true })
    assert.equal(found.image, broken)
    assert.match(found.notice ?? '', /no reachable host has web as last deployed/)
  })

  test('is missing if no host has its processor', async () => {
    const docker = engine(image('foreign', 'arm64'))
    assert.equal((await find(undefined, { docker })).image, undefined)
    assert.ok((await find(undefined, { docker, architectures: BOTH })).image)
  })
})

describe('in a cluster with two kinds of processors', () => {
  const specOf = async (
    local: ImageInspect,
    deployed: DeployedImageView | undefined,
    offered: string[] | Error,
    otherEngines: ImageSearch['otherEngines'] = [],
  ) => {
    const found = await find(deployed, { docker: engine(local), otherEngines, architectures: BOTH })
    const info = await toImageInfo(found.image!, use, {
      deployed: found.deployed,
      isBuildable: false,
      architectures: BOTH,
      docker: {
        listArchitectures: async () =>
          offered instanceof Error ? Promise.reject(offered) : offered,
      },
      signal: new AbortController().signal,
    })
    const project = { name: 'shop', services: { web: { image: 'web' } } }
    return toServiceSpec(project, 'web', { image: info, files: [] })
  }
  const [forAmd, forArm] = [image('amd', 'amd64', [DIGEST]), image('arm', 'arm64', [DIGEST])]
  const pulled = deployment(forAmd, { image_digest: DIGEST })

  test('up gives the same spec on either kind, even after a pull there or without the registry', async () => {
    const first = await specOf(forAmd, undefined, BOTH)
    assert.equal(first.placement.arch, undefined)
    assert.deepEqual(await specOf(forArm, pulled, BOTH), first)
    assert.deepEqual(await specOf(forArm, { ...pulled, is_overridden: true }, BOTH), first)
    assert.deepEqual(await specOf(forArm, pulled, new Error('no registry')), first)
  })

  test('up keeps a built image although the other kind has an older build of its own', async () => {
    const first = await specOf(good, undefined, [])
    assert.deepEqual(
      await specOf(image('own', 'arm64'), deployment(good), [], [engine(good)]),
      first,
    )
  })

  test('an image stays on its kind unless its registry has it for both, by the rules of older hosts too', async () => {
    for (const offered of [['amd64'], new Error('no registry')]) {
      const { arch, constraints } = (await specOf(forAmd, undefined, offered)).placement
      assert.equal(arch, 'amd64')
      assert.deepEqual(constraints, [{ key: 'node.platform.arch', is: true, value: 'amd64' }])
    }
  })
})
