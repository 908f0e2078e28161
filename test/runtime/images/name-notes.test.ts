import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isOverridden, type NamedImage, takeNote } from '../../../src/runtime/images/name-notes.ts'

const HOUR = 3_600_000
const DEPLOYED_AT = 10 * HOUR

const image = (Id: string, taggedAt?: number, tags = 1): NamedImage => ({
  Id,
  RepoTags: Array(tags).fill('web'),
  Metadata: { LastTagTime: taggedAt ? new Date(taggedAt).toJSON() : '0001-01-01T00:00:00Z' },
})

/** The host saw `before` at an earlier deployment, and sees `now` when it learns of the last. */
const noteOf = (before: NamedImage | undefined, now: NamedImage | undefined, delayMs = 0) => {
  const previous = before && takeNote(before, undefined, { deployedAt: HOUR, clock: HOUR })
  return takeNote(now, previous, { deployedAt: DEPLOYED_AT, clock: DEPLOYED_AT + delayMs })
}

describe('a name on a host', () => {
  const [built, pulled] = [image('a', 2 * HOUR), image('b')]

  test('is left over if it was built or pulled before the deployment', () => {
    for (const named of [built, pulled]) {
      assert.equal(isOverridden(noteOf(undefined, named), named), false)
      assert.equal(isOverridden(noteOf(image('c'), named), named), false)
    }
  })

  test('is left over if it has not changed while the host was away, whatever its clock says', () => {
    for (const named of [built, pulled, image('a', 20 * HOUR)])
      assert.equal(isOverridden(noteOf(named, named, HOUR), named), false)
  })

  test("is the user's once it is pulled, built or tagged again", () => {
    for (const named of [pulled, image('c', 11 * HOUR), image('a', 11 * HOUR)])
      assert.equal(isOverridden(noteOf(undefined, built), named), true)
    assert.equal(isOverridden(noteOf(undefined, undefined), pulled), true)
  })

  test("is the user's if it was set while the host was away, unless that was too early", () => {
    const whileAway = (named: NamedImage) => isOverridden(noteOf(image('c'), named, HOUR), named)
    assert.deepEqual([image('a', DEPLOYED_AT + 1), pulled, built].map(whileAway), [
      true,
      true,
      false,
    ])
  })

  test('stays left over when its image gets a further name', () => {
    assert.equal(isOverridden(noteOf(undefined, built), image('a', 11 * HOUR, 2)), false)
  })
})
