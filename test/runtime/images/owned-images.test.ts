// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { imageFingerprint } from '../../../src/drivers/docker/image-fingerprint.ts'
import { withImageReports } from '../../../src/operations/images/report-images.ts'
import {
  type ObtainedImage,
  OWNED_GRACE_MS,
} from '../../../src/runtime/images/owned-image-notes.ts'
import { openOwnedImages } from '../../../src/runtime/images/owned-images.ts'
import type { ImageIdentity } from '../../../src/spec/service/image-identity.ts'
import { eventually } from '../../support/eventually.ts'
import { toTar } from '../../support/image-archive.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { useEngine } from './engine-fixture.ts'

const CONTAINERD = { features: { 'containerd-snapshotter': true } }
const ONE_STAGE = 'FROM scratch\nCOPY data /\nCMD ["none"]'
const TWO_STAGES = 'FROM scratch AS first\nCOPY data /a\nFROM scratch\nCOPY --from=first /a /b'
const unique = (): string => `app-${randomBytes(4).toString('hex')}`

const buildOn = async (
  docker: Docker,
  tag: string,
  Dockerfile = ONE_STAGE,
  data = unique(),
  buildkit = false,
) => {
  await docker.buildImage(Readable.from([await toTar({ Dockerfile, data })]), { tag, buildkit })
  const image = (await docker.inspectImage(tag))!
  return { image: tag, image_id: image.Id, image_mark: imageFingerprint(image) }
}

for (const [store, config] of [
  ['the classic store', {}],
  ["containerd's store", CONTAINERD],
] as const) {
  describe(`an image that a command has built, on ${store}`, { skip: noLab() }, () => {
    const opened = useEngine('debian-13', config)

    const openHost = async () => {
      const { docker, engine } = opened
      const state = { now: 0, isEnabled: true }
      const file = join(engine.folder, `${unique()}.json`)
      const open = () =>
        openOwnedImages({
          docker,
          file,
          now: () => state.now,
          isEnabled: () => state.isEnabled,
          onRemoved() {},
        })
      const post = async (_: string, body: { images: ObtainedImage[] }) =>
        (await open()).add(body.images)
      const context = { err: { line: assert.fail }, signal: new AbortController().signal } as never
      const command = <T>(work: (docker: Docker) => Promise<T>, isForDeploy = true) =>
        withImageReports(
          docker,
          { isForDeploy, node: async () => ({ post }) as never, context },
          work,
        )
      const build = (name = unique(), dockerfile?: string, data?: string) =>
        command((reporting) => buildOn(reporting, name, dockerfile, data))
      /** Each call is that of a node which has just restarted. */
      const clean = async (...images: ImageIdentity[]) =>
        (await open()).removeUnneeded({ images, mountedIds: [] })
      const has = async ({ image_id }: ImageIdentity) =>
        Boolean(await docker.inspectImage(image_id))
      const expire = (): void => {
        state.now += OWNED_GRACE_MS
      }
      const list = async () => (await docker.listImages()).map(({ Id }) => Id).sort()
      return { docker, state, open, command, build, clean, has, expire, list }
    }

    test('goes with its last release, also when a later build has taken its name', async () => {
      const { build, clean, has } = await openHost()
      const [named, replaced] = [await build(), await build()]
      await clean(named, replaced)
      const latest = await build(replaced.image)
      await clean(latest)
      assert.deepEqual(await Promise.all([named, replaced, latest].map(has)), [false, false, true])
    })

    test('goes after the grace period if its deploy has failed', async () => {
      const { build, clean, has, expire } = await openHost()
      const image = await build()
      assert.equal((await clean()).retryAt, OWNED_GRACE_MS)
      assert.ok(await has(image))
      expire()
      await clean()
      assert.ok(!(await has(image)))
    })

    test('waits for a release if it was not built for a deploy', async () => {
      const { command, clean, has, expire } = await openHost()
      const image = await command((docker) => buildOn(docker, unique()), false)
      expire()
      await clean()
      assert.ok(await has(image))
      await clean(image)
      await clean()
      assert.ok(!(await has(image)))
    })

    test('stays while a release has its name, another id for it, or mounts it', async () => {
      const { build, clean, has, expire, open } = await openHost()
      const image = await build()
      expire()
      await clean({ ...image, image_id: 'other', image_mark: 'other' })
      await clean({ ...image, image_id: 'other', image: 'other' })
      await (await open()).removeUnneeded({ images: [], mountedIds: [image.image_id] })
      assert.ok(await has(image))
    })

    test('stays while a command may deploy it, the cleanup is off, or a container uses it', async () => {
      const { docker, state, build, clean, has, expire, open } = await openHost()
      const image = await build()
      expire()
      const owned = await open()
      owned.spare([image.image])
      await owned.removeUnneeded({ images: [], mountedIds: [] })
      state.isEnabled = false
      await clean()
      state.isEnabled = true
      const { Id } = await docker.createContainer(unique(), { Image: image.image })
      assert.equal((await clean()).isAnyInUse, true)
      assert.ok(await docker.inspectImage(image.image))
      await docker.removeContainer(Id)
      await clean()
      assert.ok(!(await has(image)))
    })

    test("keeps a user's name, and leaves a name that now stands for a user's image", async () => {
      const { docker, build, clean, has, expire } = await openHost()
      const [tagged, moved] = [await build(), await build()]
      await docker.tagImage(tagged.image, unique())
      const users = await buildOn(docker, moved.image)
      expire()
      await clean()
      assert.equal(await docker.inspectImage(tagged.image), undefined)
      assert.deepEqual(await Promise.all([tagged, moved, users].map(has)), [true, false, true])
    })

    test('stays if the engine had it before', async () => {
      const { docker, command, clean, has, expire } = await openHost()
      const users = await buildOn(docker, unique())
      await command((reporting) => reporting.tagImage(users.image, unique()))
      await docker.removeImage(users.image)
      expire()
      await clean()
      assert.ok(await has(users))
    })

    test('takes its stages along, and so does a failed build', async () => {
      const { build, clean, expire, list } = await openHost()
      const before = await list()
      const image = await build(unique(), TWO_STAGES)
      const withStage = await list()
      assert.equal(withStage.length, before.length + 2)
      await assert.rejects(build(unique(), `${ONE_STAGE}\nCOPY missing /`))
      expire()
      await clean(image)
      assert.deepEqual(await list(), withStage)
      await clean()
      assert.deepEqual(await list(), before)
    })

    test("has its build cache pruned only beyond the limits, and counts in the disk's usage", async () => {
      const { docker } = opened
      await buildOn(docker, unique(), TWO_STAGES, 'x'.repeat(2e6), true)
      const { images, buildCache } = await docker.diskUsage()
      assert.ok(images > 2e6 - 1 && buildCache > 2e6 - 1, `${images}, ${buildCache}`)
      // The engine counts whole seconds.
      await eventually(async () =>
        assert.ok(await docker.pruneBuildCache({ unusedForMs: 1_000, keepBytes: 5e6 })),
      )
      assert.equal(await docker.pruneBuildCache({ unusedForMs: 3_600_000, keepBytes: 1 }), 0)
      const { buildCache: left } = await docker.diskUsage()
      assert.ok(left > 0 && left < buildCache, `${left} of ${buildCache}`)
    })
  })
}
