// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runEngineTests } from '../../scripts/test/engine-tests.ts'
import { pause } from '../../src/lib/time.ts'

describe('the tests that need an engine', () => {
  // The runner removes the compiled tests and all temporary folders as soon as this call ends.
  test('report a failed set-up as a result, and only after the unit tests have ended', async (t) => {
    const { DOCKER_HOST } = process.env
    t.after(() => {
      if (DOCKER_HOST === undefined) delete process.env['DOCKER_HOST']
      else process.env['DOCKER_HOST'] = DOCKER_HOST
    })
    // The set-up refuses this address without connecting to it.
    process.env['DOCKER_HOST'] = 'tcp://127.0.0.1:1'
    t.mock.method(console, 'log', () => {})
    let haveUnitTestsEnded = false
    const after = pause(50).then(() => {
      haveUnitTestsEnded = true
    })

    const results = await runEngineTests([], {
      compiled: { program: (file) => file, imports: () => new Set(), remove: () => {} },
      after,
      jobs: 1,
      signal: t.signal,
    })

    assert.equal(haveUnitTestsEnded, true)
    const [failure] = results.flatMap(({ failures }) => failures)
    assert.match(failure?.detail ?? '', /is not on this machine/)
  })
})
