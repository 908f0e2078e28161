import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'
import {
  addReleaseTags,
  removeReleaseTags,
} from '../../../src/runtime/images/keep-release-images.ts'
import { isInternalReference } from '../../../src/runtime/images/release-tag.ts'

const release = (id: string) => ({ image: 'web', image_id: id, image_mark: id })

/** `tags` has the names of each image, by id. An image is deleted with its last name, as in Docker. */
const createEngine = (tags: Record<string, string[]>) => {
  const idOf = (ref: string) =>
    Object.keys(tags).find((id) => id === ref || tags[id]!.includes(ref))
  const toImage = (Id: string) =>
    ({
      Id,
      RepoTags: tags[Id],
      RepoDigests: [],
      RootFS: { Layers: [Id] },
      Config: { Labels: {}, ExposedPorts: {}, Volumes: {} },
    }) as never as ImageInspect
  const untag = (tag: string) => {
    for (const id of Object.keys(tags)) tags[id] = tags[id]!.filter((name) => name !== tag)
  }
  const tagImage = async (id: string, tag: string) => {
    untag(tag)
    tags[id] = [...(tags[id] ?? []), tag]
  }
  const docker = {
    tagImage,
    createEmptyImage: (tag: string) => tagImage('empty', tag),
    listImages: async () => Object.keys(tags).map(toImage) as never,
    inspectImage: async (ref: string) => (idOf(ref) ? toImage(idOf(ref)!) : undefined),
    removeImage: async (tag: string) => {
      const id = idOf(tag)!
      untag(tag)
      if (tags[id]!.length === 0) delete tags[id]
    },
  }
  return { docker, tags }
}

describe('a release tag', () => {
  test('is given to the images of releases, but not to a fetched one or a later build', async () => {
    const engine = createEngine({ a: [], b: ['serfnode-fetched:b'], later: ['web'] })
    await addReleaseTags(['a', 'b', 'absent'].map(release), engine)
    assert.deepEqual(engine.tags, {
      a: ['serfnode-release:a'],
      b: ['serfnode-fetched:b'],
      later: ['web'],
    })
  })

  test('is set once, beside the name that the image has', async (t) => {
    const engine = createEngine({ a: ['web'] })
    const { mock } = t.mock.method(engine.docker, 'tagImage')
    await addReleaseTags([release('a')], engine)
    await addReleaseTags([release('a')], engine)
    assert.deepEqual([engine.tags, mock.callCount()], [{ a: ['web', 'serfnode-release:a'] }, 1])
  })

  test('may be removed by a command while the node is about to', async () => {
    const { docker, tags } = createEngine({ a: ['web', 'serfnode-release:a'] })
    const listed = await docker.listImages()
    await docker.removeImage('serfnode-release:a')
    await removeReleaseTags([], { docker: { ...docker, listImages: async () => listed } })
    assert.deepEqual(tags, { a: ['web'] })
  })

  test('stays while its release is listed, also under the name that Podman gives it', async () => {
    const tags = { a: ['serfnode-release:a'], b: ['localhost/serfnode-release:b'] }
    const engine = createEngine({ ...tags })
    await removeReleaseTags(['a', 'b'].map(release), engine)
    assert.deepEqual(engine.tags, tags)
  })

  test("is removed without its image, and without a user's names", async () => {
    const engine = createEngine({
      a: ['serfnode-release:a', 'serfnode-release:alias'],
      b: ['serfnode-release:b', 'serfnode-release-notes:b'],
    })
    await removeReleaseTags([], engine)
    assert.deepEqual(engine.tags, { a: [], b: ['serfnode-release-notes:b'] })
  })

  test('does not stay on a fetched image, which it would keep for good', async () => {
    const engine = createEngine({ a: ['serfnode-release:a', 'serfnode-fetched:a'] })
    await removeReleaseTags([release('a')], engine)
    assert.deepEqual(engine.tags, { a: ['serfnode-fetched:a'] })
  })

  test("is told from a registry's names", () => {
    const ours = ['serfnode-release@sha256:aa', 'localhost/serfnode-fetched:aa']
    const others = ['web@sha256:aa', 'serfnode-release:5000/web:1', 'team/serfnode-release:1']
    assert.deepEqual([...ours, ...others].filter(isInternalReference), ours)
  })
})
