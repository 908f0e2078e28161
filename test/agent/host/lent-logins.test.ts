import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLentLogins } from '../../../src/agent/host/images/lent-logins.ts'

test('a login is given out only for its digest, and for ten minutes after it was last lent', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const { lend, find } = createLentLogins()
  const login = { identitytoken: 'secret' }
  lend('web@sha256:1', login)
  t.mock.timers.tick(60_000)
  lend('web@sha256:1', login)
  t.mock.timers.tick(599_999)
  assert.deepEqual(['web@sha256:1', 'web@sha256:2', ''].map(find), [login, undefined, undefined])
  t.mock.timers.tick(1)
  assert.equal(find('web@sha256:1'), undefined)
})
