import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listKeptPlaces } from '../../../src/views/diagnosis/custody-notes.ts'

test('the old data of a move is told from a leftover that it has set aside under the same name', () => {
  const kept = ['h1', 'h2'].map((host) => ({ name: 'old', host }))
  const hosts = kept.map(({ host }) => ({ id: host, name: host }))
  assert.equal(
    listKeptPlaces({ via: 'move', from: 'h1', kept }, { hosts } as never),
    'old on h1, old on h2 (unused before, of unknown age)',
  )
})
