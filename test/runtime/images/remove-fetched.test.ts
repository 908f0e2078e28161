import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { imageFingerprint } from '../../../src/drivers/docker/image-fingerprint.ts'
import { fetchedTag } from '../../../src/runtime/images/fetched-tag.ts'
import {
  type RetainedImages,
  removeFetchedImages,
} from '../../../src/runtime/images/remove-fetched.ts'

const IMAGE = {
  Id: 'sha256:1',
  Architecture: 'amd64',
  Created: '2026-01-01T00:00:00Z',
  RootFS: { Layers: [] },
  Config: { Labels: {} },
  RepoDigests: ['app@sha256:d'],
}
const APP = { image: 'app:1', image_id: IMAGE.Id, image_mark: 'of another engine' }
const SAME_CONTENT = { ...APP, image_id: 'sha256:2', image_mark: imageFingerprint(IMAGE as never) }
const OTHER = { image: 'db:1', image_id: 'sha256:3', image_mark: 'other' }
const TAG = fetchedTag(APP)
const ALL = ['app:1', 'app@sha256:d', TAG, 'reported']

const holder = (id: string, RepoTags: string[], Architecture = 'amd64') => ({
  id,
  docker: { inspectImage: async () => ({ ...IMAGE, RepoTags, Architecture }) as never },
})

type Situation = Partial<RetainedImages> & {
  tags?: string[]
  usedImage?: string
  spared?: string[]
  /** A name that a build gives to another image meanwhile. */
  moved?: string
  others?: ReturnType<typeof holder>[]
}

/** What the host h2 does with its one image. */
const cleanUp = async (situation: Situation): Promise<string[]> => {
  const {
    tags = ['app:1', TAG],
    everywhere = [OTHER],
    somewhere = [OTHER],
    others = [],
  } = situation
  const image = { ...IMAGE, RepoTags: tags }
  const done: string[] = []
  const docker = {
    listImages: async () => [image],
    inspectImage: async (ref: string) => (ref === situation.moved ? { Id: 'sha256:4' } : image),
    listContainers: async ({ all = false }) => (all ? [{ ImageID: situation.usedImage }] : []),
    removeImage: async (ref: string) => done.push(ref),
  }
  const isPending = await removeFetchedImages(
    { everywhere, somewhere },
    {
      docker: docker as never,
      self: 'h2',
      others,
      isOwnName: (name) => name === 'app:1',
      spare: () => situation.spared ?? [],
      onRemoved: () => done.push('reported'),
    },
  )
  return isPending ? [...done, 'pending'] : done
}

describe('the removal of fetched images', () => {
  const silent = { id: 'h1', docker: { inspectImage: () => Promise.reject(new Error('timeout')) } }
  const somewhere = [APP]
  const cases: [string, Situation, string[]][] = [
    ['removes one that nothing needs', {}, ALL],
    ['keeps one that was not fetched', { tags: ['app:1'] }, []],
    [
      'takes only its own tag from one that a user has named',
      { tags: ['app:1', 'mine:1', TAG] },
      [TAG],
    ],
    ['keeps a name that has moved to another image', { moved: 'app:1' }, ALL.slice(1)],
    ['keeps one that a release needs', { everywhere: [APP] }, []],
    ['keeps one that a release knows by another id', { everywhere: [SAME_CONTENT] }, []],
    ['keeps one of a stopped container', { usedImage: IMAGE.Id }, ['pending']],
    ['keeps one that has only just been fetched', { spared: [TAG] }, ['pending']],
    ['keeps the last copy of an old release', { somewhere }, []],
    ['does not rely on a host that does not answer', { somewhere, others: [silent] }, []],
    [
      'does not rely on a host that relies on this one',
      { somewhere, others: [holder('h3', [TAG])] },
      [],
    ],
    [
      'does not rely on another architecture',
      { somewhere, others: [holder('h1', [TAG], 'arm64')] },
      [],
    ],
    ['relies on a host with a lower id', { somewhere, others: [holder('h1', [TAG])] }, ALL],
    ["relies on a user's own image", { somewhere, others: [holder('h3', ['app:1'])] }, ALL],
  ]
  for (const [title, situation, done] of cases) {
    test(title, async () => assert.deepEqual(await cleanUp(situation), done))
  }
})
