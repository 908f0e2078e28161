import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ImageInspect } from '../../../src/drivers/docker/client.ts'
import {
  findRemovalTime,
  hasNeededName,
  isNeededId,
  noteObtained,
  OWNED_GRACE_MS,
} from '../../../src/runtime/images/owned-image-notes.ts'

const built = { id: 'a', name: 'web:1', is_new: true, is_for_deploy: true }
const named = (...RepoTags: string[]) => ({ RepoTags }) as ImageInspect

describe('the note of an image', () => {
  test('is not taken for one that somebody else has brought', () => {
    assert.equal(noteObtained(undefined, { ...built, is_new: false }, 5), undefined)
  })

  test('gets each name of a cached build, and a new grace period', () => {
    assert.deepEqual(
      noteObtained({ names: ['web:0'], keepUntil: 0 }, { ...built, is_new: false }, 5),
      {
        names: ['web:0', 'web:1'],
        keepUntil: 5 + OWNED_GRACE_MS,
      },
    )
  })

  test('keeps its time when a later build uses it as a step or a stage', () => {
    const note = noteObtained(undefined, { ...built, is_for_deploy: false }, 5)!
    const step = { ...built, name: undefined }
    assert.deepEqual(noteObtained(note, step, 9), note)
    assert.deepEqual(noteObtained(note, { ...step, stage_of: 'b' }, 9), { ...note, stageOf: 'b' })
    assert.equal(findRemovalTime(note, named(), new Map()), Number.POSITIVE_INFINITY)
  })

  test('allows no removal soon after a command has asked for its name', () => {
    const timeOf = (name: string) =>
      findRemovalTime({ names: [], keepUntil: 0 }, named(name), new Map([['web', 5]]))
    assert.deepEqual(['localhost/web:latest', 'web:1'].map(timeOf), [5 + OWNED_GRACE_MS, 0])
  })
})

test('a release needs its image, those that it mounts, and what its name stands for', () => {
  const needed = { images: [{ image: 'web', image_id: 'a', image_mark: '' }], mountedIds: ['b'] }
  assert.deepEqual(
    ['a', 'b', 'c'].map((id) => isNeededId(id, needed)),
    [true, true, false],
  )
  assert.deepEqual(
    ['web:latest', 'web:1'].map((name) => hasNeededName(named(name), needed)),
    [true, false],
  )
})
