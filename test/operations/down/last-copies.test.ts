import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { needsLastCopy } from '../../../src/operations/down/last-copies.ts'
import type { VolumeView } from '../../../src/views/volume-view.ts'

const volume = { name: 'shop_db', host: 'h1', project: 'shop', service: 'db', state: 'used' }
const placement = { volumes: [volume as VolumeView] }
const copy = { from: 'h1', volumes: ['shop_db'], services: ['shop/db'] }

describe('down takes a last copy', () => {
  test('only of the services that it removes', () => {
    assert.equal(needsLastCopy(copy, placement, { project: 'shop' }), true)
    assert.equal(needsLastCopy(copy, placement, { project: 'shop', services: ['web'] }), false)
    assert.equal(needsLastCopy(copy, placement, { project: 'blog' }), false)
  })

  test('that an earlier down has missed', () => {
    const missed = { ...copy, services: [] }
    assert.equal(needsLastCopy(missed, placement, { project: 'shop' }), true)
    assert.equal(needsLastCopy(missed, placement, { project: 'blog' }), false)
  })

  test('with --volumes only of a volume that stays', () => {
    const withExternal = (external: string[]) =>
      needsLastCopy(copy, placement, { project: 'shop', deleted: { project: 'shop', external } })
    assert.equal(withExternal([]), false)
    assert.equal(withExternal(['shop_db']), true)
  })
})
