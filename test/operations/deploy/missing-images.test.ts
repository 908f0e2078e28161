import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'
import {
  findMissingImages,
  imageFingerprints,
} from '../../../src/operations/deploy/missing-images.ts'

/** An inspect result. The id depends on the image `store`; `layer` stands for the content. */
const inspectResult = (store: string, layer: string): ImageInspect => ({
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
    layers[name] === undefined ? undefined : inspectResult(store, layers[name])
  const pullImage = async (name: string) => void pulled.push(name)
  return { pulled, inspectImage, pullImage }
}

const local = engine('containerd', { node: 'n1', built: 'o2', same: 's1', always: 'a1' })
const node = { name: 'node', image: inspectResult('containerd', 'n1') }
const signal = new AbortController().signal
const progress = { update: () => {} }

const missingNames = async (remote: ReturnType<typeof engine>, ...images: string[]) => {
  const children = images.map((image) => ({
    image,
    pull: image === 'always' ? ('always' as const) : ('missing' as const),
  }))
  const missing = await findMissingImages(node, children, { local, remote, progress, signal })
  return missing.map(({ name }) => name)
}

describe('the images to transfer to a host', () => {
  test('exclude those that it has, even if its image store gives them other ids', async () => {
    const remote = engine('overlay2', { node: 'n1', same: 's1' })
    assert.deepEqual(await missingNames(remote, 'same'), [])
  })

  test('include local images that differ there, without asking a registry', async () => {
    const remote = engine('containerd', { node: 'n0', built: 'o1' })
    assert.deepEqual(await missingNames(remote, 'built', 'same'), ['node', 'built', 'same'])
    assert.deepEqual(remote.pulled, [])
  })

  test('exclude those that the host can pull, if they are not local or have pull: always', async () => {
    const remote = engine('containerd', { node: 'n1', remoteOnly: 'f1' })
    assert.deepEqual(await missingNames(remote, 'remoteOnly', 'elsewhere', 'always'), [])
    assert.deepEqual(remote.pulled, ['elsewhere', 'always'])
  })

  test('have other fingerprints once the image of a child is rebuilt', async () => {
    const run = (layer: string) =>
      imageFingerprints(node, [{ image: 'built' }], engine('containerd', { built: layer }))
    assert.notDeepEqual(await run('o1'), await run('o2'))
    assert.deepEqual(await run('o1'), await run('o1'))
  })
})
