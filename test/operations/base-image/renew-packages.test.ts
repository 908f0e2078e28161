import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { RENEWED_BASE, renewPackages } from '../../../src/operations/base-image/renew-packages.ts'

const RENEWED = [PACKAGES_LABEL]
const STAGE = [PACKAGES_LABEL, 'io.serfnode.stage=strip']

/** Resolves to the images that are gone afterwards. */
const renew = async ({ builds }: { builds: boolean }): Promise<string[]> => {
  const previous = { Id: 'previous', RepoTags: [RENEWED_BASE], labels: RENEWED }
  const images = [
    previous,
    { Id: 'its stage', RepoTags: [], labels: STAGE },
    { Id: 'a stage with a name', RepoTags: ['mine:1'], labels: STAGE },
    { Id: 'a stage of the plain base', RepoTags: [], labels: STAGE.slice(1) },
    { Id: 'the image of an old node', RepoTags: [], labels: RENEWED },
    { Id: 'an old app', RepoTags: [], labels: [] },
  ]
  const removed: string[] = []
  const docker = {
    listImages: async ({ labels }: { labels: string[] }) =>
      images.filter((image) => labels.every((label) => image.labels.includes(label))),
    inspectImage: async (name: string) =>
      images.find(({ Id, RepoTags }) => [Id, ...RepoTags].includes(name)),
    removeImage: async (id: string) => void removed.push(id),
    buildImage: async () => {
      assert.ok(builds, 'no network')
      images.push({ ...previous, Id: 'new' })
      previous.RepoTags = []
    },
  }
  const control = { note: () => {}, signal: new AbortController().signal }
  const renewal = renewPackages(docker as never, 'debian', control)
  await (builds ? renewal : assert.rejects(renewal, /no network/))
  return removed
}

describe("a renewal of Debian's packages", () => {
  test('removes only the base that it replaces, and the nameless stages of renewed bases', async () => {
    assert.deepEqual(await renew({ builds: true }), ['its stage', 'previous'])
  })

  test('removes nothing if it fails', async () => {
    assert.deepEqual(await renew({ builds: false }), [])
  })
})
