import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extractErrorMessage } from '../../../src/operations/deploy/cluster-token.ts'

test('progress messages of serfnode token are not mistaken for an error', () => {
  const waited = 'waiting up to 20 s for the node to start\n'
  assert.equal(extractErrorMessage(waited), '')
  assert.equal(
    extractErrorMessage(`${waited}warning: for this engine only\n`),
    'for this engine only',
  )
  assert.equal(
    extractErrorMessage(`${waited}error: no secret yet\nserfnode logs\n`),
    'no secret yet\nserfnode logs',
  )
})
