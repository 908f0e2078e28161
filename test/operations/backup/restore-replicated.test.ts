import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { specsOf } from './fixtures.ts'
import { SHOP } from './restored-shop.ts'
import { restore, SHOP_KEYS } from './run-restore.ts'

const COPY = { name: 'shop_uploads.copy.1', host: 'h1', state: 'used' }
const SAME = await specsOf(SHOP)
const CHANGED = { ...SAME, web: { ...SAME['web'], version: 'changed' } }

describe('the restore of a replicated volume, which deploys its users anew', () => {
  test('goes on if the files give what is deployed, whatever image a build would give', async () => {
    const makeSpecs = async (_: unknown, { noBuild = false } = {}) => (noBuild ? SAME : CHANGED)
    const { refusal, data } = await restore({ volumes: [COPY], makeSpecs })
    assert.deepEqual([refusal, data['uploads']], ['', 'old'])
  })

  test('stops nothing if they give another release, or its image is gone', async () => {
    for (const [makeSpecs, reason] of [
      [async () => CHANGED, /would deploy web anew.*serfnode up.*serfnode down web$/s],
      [() => Promise.reject(new Error('image app is not here')), /image app is not here/],
    ] as const) {
      const { refusal, isUnchanged, running } = await restore({ volumes: [COPY], makeSpecs })
      assert.match(refusal, reason)
      assert.ok(isUnchanged && running.has('shop/web'))
    }
  })

  test('asks for no equal files if the volume is plain, its copies are gone, or its users are down', async () => {
    for (const state of [
      {},
      { volumes: [{ ...COPY, state: 'lost' }] },
      { volumes: [COPY], deployed: SHOP_KEYS.filter((name) => name !== 'web') },
    ])
      assert.equal((await restore({ ...state, makeSpecs: async () => CHANGED })).refusal, '')
  })
})
