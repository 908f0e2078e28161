// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { transferImages } from '../../../src/operations/deploy/transfer-images.ts'
import { fetchImage, type RemoteImageSource } from '../../../src/runtime/images/fetch-image.ts'
import { findImage } from '../../../src/runtime/images/find-image.ts'
import { openImageNames } from '../../../src/runtime/images/image-names.ts'
import {
  addReleaseTags,
  removeReleaseTags,
} from '../../../src/runtime/images/keep-release-images.ts'
import {
  type ImageHost,
  type RetainedImages,
  removeFetchedImages,
} from '../../../src/runtime/images/remove-fetched.ts'
import type { ImageIdentity } from '../../../src/spec/service/image-identity.ts'
import type { EngineName } from '../../support/engines/engines.ts'
import { randomLayer } from '../../support/image-archive.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { FOREIGN_ARCH } from '../../support/registry-image.ts'
import { loadImage, toSource, useEngine, withMeter } from './engine-fixture.ts'

/** `npm run engines` names one engine. The default is Debian 13's, with containerd's image store. */
const selected = process.env['SERFNODE_TEST_ENGINE'] as EngineName | undefined
const CONTAINERD = { features: { 'containerd-snapshotter': true } }
const { signal } = new AbortController()

describe(`images on ${selected ?? "containerd's store"}`, { skip: noLab() }, () => {
  const classic = useEngine('debian-13')
  const other = selected ? useEngine(selected) : useEngine('debian-13', CONTAINERD)

  const newName = (): string => `app-${randomBytes(4).toString('hex')}:1`
  const fetch = async (to: Docker, identity: ImageIdentity, from: RemoteImageSource) => {
    const { docker, meter } = withMeter(to)
    await fetchImage(identity, { docker, remoteEngines: () => [from], onProgress() {}, signal })
    return Math.round(meter.megabytes)
  }
  /** A host can pass on only an image of which it has every layer. */
  const savedMegabytes = async (docker: Docker, identity: ImageIdentity): Promise<number> => {
    const archive = await docker.saveImages([(await findImage(docker, identity))!])
    return Math.round(Buffer.concat(await Readable.from(archive).toArray()).length / 1e6)
  }
  /** Two versions of an image of 3 MB that differ in their last layer, of 1 MB. */
  const loadVersions = async (docker: Docker, options?: { isCompressed: boolean }) => {
    const base = await randomLayer(2e6)
    // Under one name, containerd's store would drop the first.
    const first = await loadImage(docker, newName(), [base, await randomLayer(1e6)], options)
    const second = await loadImage(docker, newName(), [base, await randomLayer(1e6)], options)
    return { base, first: { ...first, image: second.image }, second }
  }

  for (const [title, from, to] of [
    ['to', classic, other],
    ['from', other, classic],
  ] as const) {
    test(`only the missing layers are fetched ${title} it`, async () => {
      const { first, second } = await loadVersions(from.docker, { isCompressed: true })
      assert.equal(await fetch(to.docker, first, toSource(from.docker)), 3)
      assert.equal(await fetch(to.docker, second, toSource(from.docker)), 1)
      assert.equal(await savedMegabytes(to.docker, second), 3)
    })
  }

  test('an image is whole even if the engine has a layer only in another compression', async () => {
    const { base, second } = await loadVersions(classic.docker)
    await loadImage(other.docker, newName(), [base], { isCompressed: true })
    await fetch(other.docker, second, toSource(classic.docker))
    assert.equal(await savedMegabytes(other.docker, second), 3)
  })

  test('a node that cannot leave layers out sends the whole image', async () => {
    const { first, second } = await loadVersions(classic.docker)
    const old = { ...toSource(classic.docker), savePart: () => Promise.reject(new Error('404')) }
    await fetch(other.docker, first, old)
    assert.equal(await fetch(other.docker, second, old), 3)
  })

  test('deploy sends only the missing layers, and the name', async () => {
    const { first, second } = await loadVersions(classic.docker)
    await fetch(other.docker, first, toSource(classic.docker))
    const { docker: remote, meter } = withMeter(other.docker)
    const image = (await classic.docker.inspectImage(second.image))!
    const progress = { update() {}, done() {}, rewrites: false }
    const transfer = { local: classic.docker, remote, hostName: 'h2', progress, undo: { add() {} } }
    const context = { err: { line() {} }, signal }
    await transferImages([{ name: second.image, image }], transfer as never, context as never)
    assert.equal(Math.round(meter.megabytes), 1)
    assert.equal(await findImage(other.docker, second), second.image)
  })

  test('an image for another processor is neither fetched nor found, unless platform asks for it', async () => {
    const layers = [await randomLayer(1)]
    const foreign = await loadImage(classic.docker, newName(), layers, { arch: FOREIGN_ARCH })
    await assert.rejects(fetch(other.docker, foreign, toSource(classic.docker)), /no host/)
    assert.equal(await findImage(classic.docker, foreign), undefined)
    const emulated = { ...foreign, image_platform: `linux/${FOREIGN_ARCH}` }
    assert.equal(await findImage(classic.docker, emulated), foreign.image)
  })

  /** A host that has fetched two deployments of one name. */
  const openHost = async () => {
    const { docker, engine } = other
    const file = join(engine.folder, `${newName()}.json`)
    const names = await openImageNames({ docker, file, now: Date.now })
    const { first, second } = await loadVersions(classic.docker)
    for (const identity of [first, second]) {
      await names.follow([{ ...identity, at: Date.now() }])
      await fetch(docker, identity, toSource(classic.docker))
      await names.nameFetched(identity)
    }
    const remove = (retained: Partial<RetainedImages>, others: ImageHost[] = []) =>
      removeFetchedImages(
        { everywhere: [], somewhere: [], ...retained },
        { docker, self: 'h2', others, isOwnName: names.isOwn, onRemoved() {} },
      )
    const held = () =>
      Promise.all([first, second].map(async (each) => Boolean(await findImage(docker, each))))
    return { docker, names, first, second, remove, held }
  }

  test('a name follows the deployments, until a user sets it', async () => {
    const { docker, names, first, second } = await openHost()
    const name = first.image
    assert.equal(await findImage(docker, second), name)
    await names.follow([{ ...first, at: Date.now() }])
    assert.equal(await findImage(docker, first), name)
    assert.equal(await names.isOverridden(name), false)

    const own = await loadImage(docker, name, [await randomLayer(1)])
    await names.nameFetched(first)
    assert.equal(await findImage(docker, own), name)
    assert.equal(await names.isOverridden(name), true)
  })

  test('a fetched image is removed when it is not retained, and a loaded one is not', async () => {
    const { docker, second, remove, held } = await openHost()
    const own = await loadImage(docker, newName(), [await randomLayer(1)])
    await remove({ everywhere: [second] })
    assert.deepEqual(await held(), [false, true])
    const { Id } = (await docker.inspectImage(second.image))!
    await remove({})
    assert.equal(await docker.inspectImage(Id), undefined)
    assert.equal(await findImage(docker, own), own.image)
  })

  test('a fetched image stays if a user has tagged it, or while a container uses it', async () => {
    const { docker, first, second, remove } = await openHost()
    const backup = newName()
    await docker.tagImage((await findImage(docker, first))!, backup)
    const { Id } = await docker.createContainer('user', { Image: second.image })
    assert.equal(await remove({}), true)
    assert.ok(await docker.inspectImage(backup))
    assert.equal(await findImage(docker, second), second.image)
    await docker.removeContainer(Id)
    assert.equal(await remove({}), false)
    assert.equal(await findImage(docker, second), undefined)
  })

  for (const [title, store] of [
    ['this engine', other],
    ['the classic store', classic],
  ] as const) {
    test(`a release tag keeps an image that loses its name, and is not taken for a user's, on ${title}`, async () => {
      const { docker, engine } = store
      const file = join(engine.folder, `${newName()}.json`)
      const names = await openImageNames({ docker, file, now: Date.now })
      const tagging = { docker, retag: names.retag }
      const release = await loadImage(docker, newName(), [await randomLayer(1)])
      await names.follow([{ ...release, at: Date.now() }])
      await addReleaseTags([release], tagging)
      await removeReleaseTags([], tagging)
      assert.equal(await names.isOverridden(release.image), false)

      await addReleaseTags([release], tagging)
      await docker.removeImage(release.image)
      await removeReleaseTags([release], tagging)
      assert.equal((await docker.inspectImage(release.image_id))?.RepoTags.length, 1)
      await removeReleaseTags([], tagging)
      assert.deepEqual(await docker.listImages({ reference: 'serfnode-release' }), [])
      // What becomes of an image without a name is up to the engine. This one keeps it.
      if (store === classic) assert.ok(await docker.inspectImage(release.image_id))
    })
  }

  test('the last copy of an image that a rollback may need stays', async () => {
    const { docker, first, second, remove, held } = await openHost()
    const retained = { everywhere: [second], somewhere: [first] }
    // A host with the same images would rely on this one in turn.
    await remove(retained, [{ id: 'h3', docker }])
    assert.deepEqual(await held(), [true, true])
    await remove(retained, [{ id: 'h3', docker: classic.docker }])
    assert.deepEqual(await held(), [false, true])
  })
})
