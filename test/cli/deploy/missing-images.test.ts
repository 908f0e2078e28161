import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findMissingImages, imageFingerprints } from '../../../src/cli/deploy/missing-images.ts'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'

/** As an engine tells of it: `store` is how that counts ids, `layer` what is in the image. */
const imageOf = (store: string, layer: string): ImageInspect => ({
  Id: `sha256:${store}-${layer}`,
  RepoTags: [],
  RepoDigests: store === 'containerd' ? [`one@sha256:${layer}`] : [],
  Created: '2026-01-02T03:04:05Z',
  Architecture: 'amd64',
  Os: 'linux',
  Size: 1,
  RootFS: { Layers: [layer] },
  Config: { Env: [], Labels: {}, ExposedPorts: {}, Volumes: {}, Cmd: null, Entrypoint: null },
})

const engine = (store: string, layers: Record<string, string>) => {
  const pulled: string[] = []
  const inspectImage = async (name: string) =>
    layers[name] === undefined ? undefined : imageOf(store, layers[name])
  const pullImage = async (name: string) => void pulled.push(name)
  return { pulled, inspectImage, pullImage }
}

const here = engine('containerd', { node: 'n1', own: 'o2', same: 's1', always: 'a1' })
const node = { name: 'node', image: imageOf('containerd', 'n1') }
const signal = new AbortController().signal
const progress = { update: () => {} }

const lacking = async (there: ReturnType<typeof engine>, ...images: string[]) => {
  const children = images.map((image) => ({
    image,
    pull: image === 'always' ? ('always' as const) : ('missing' as const),
  }))
  const found = await findMissingImages(node, children, { here, there, progress, signal })
  return found.map(({ name }) => name)
}

describe('the images that a host lacks', () => {
  test('are none that it has, though it counts their ids in another way', async () => {
    const there = engine('overlay2', { node: 'n1', same: 's1' })
    assert.deepEqual(await lacking(there, 'same'), [])
  })

  test('are those that are here, which no registry is asked for', async () => {
    const there = engine('containerd', { node: 'n0', own: 'o1' })
    assert.deepEqual(await lacking(there, 'own', 'same'), ['node', 'own', 'same'])
    assert.deepEqual(there.pulled, [])
  })

  test('are pulled there when they are not here, or are to be pulled at each start', async () => {
    const there = engine('containerd', { node: 'n1', far: 'f1' })
    assert.deepEqual(await lacking(there, 'far', 'elsewhere', 'always'), [])
    assert.deepEqual(there.pulled, ['elsewhere', 'always'])
  })

  test('tell a node from one whose child was built anew', async () => {
    const run = (layer: string) =>
      imageFingerprints(node, [{ image: 'own' }], engine('containerd', { own: layer }))
    assert.notDeepEqual(await run('o1'), await run('o2'))
    assert.deepEqual(await run('o1'), await run('o1'))
  })
})
