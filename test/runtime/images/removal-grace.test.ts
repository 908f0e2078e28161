import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { fetchedTag } from '../../../src/runtime/images/fetched-tag.ts'
import { createRemovalGrace } from '../../../src/runtime/images/removal-grace.ts'

const release = { image: 'app', image_id: 'sha256:aa', image_mark: 'a' }
const [ofRelease, ofOneOff] = [fetchedTag(release), fetchedTag({ image_id: 'sha256:bb' })]
const NOTHING = { everywhere: [], somewhere: [] }

describe('a fetched image that no release needs', () => {
  test('stays for ten minutes if none ever did, and goes at once if one did', () => {
    let now = 0
    const spare = createRemovalGrace(() => now)
    spare([], { ...NOTHING, everywhere: [release] })
    assert.deepEqual(spare([ofRelease, ofOneOff], NOTHING), [ofOneOff])
    now = 599_000
    assert.deepEqual(spare([ofRelease, ofOneOff], NOTHING), [ofOneOff])
    now = 600_000
    assert.deepEqual(spare([ofOneOff], NOTHING), [])
  })
})
