import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { fetchKeyHoldouts } from '../../../src/operations/keys/list-keys.ts'
import { eventually } from '../../support/eventually.ts'
import { serfnode } from '../harness.ts'

describe('serfnode keys', () => {
  let runDir: string
  const requests: string[] = []
  const agent = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`)
    // A rotation takes as long as the slowest member.
    if (request.method === 'POST') return
    response.end(JSON.stringify({ epoch: 1, epochs: [0, 1], members: 2, kept_for: ['db-1'] }))
  })
  before(async () => {
    runDir = mkdtempSync(join(tmpdir(), 'sn-cli-keys-'))
    await new Promise<void>((ready) => agent.listen(join(runDir, 'control.sock'), ready))
  })
  after(() => {
    agent.closeAllConnections()
    agent.close()
    rmSync(runDir, { recursive: true })
  })

  test('learns from the agent, if there is one, for whom older keys are kept', async () => {
    const { signal } = new AbortController()
    assert.deepEqual(await fetchKeyHoldouts({ runDir, signal }), ['db-1'])
    assert.equal(await fetchKeyHoldouts({ runDir: '/nowhere', signal }), undefined)
  })

  test('stops waiting for a rotation when it is interrupted', async () => {
    const stop = new AbortController()
    const running = serfnode(['keys', 'rotate'], { inNode: true, runDir, signal: stop.signal })
    await eventually(() => assert.equal(requests.at(-1), 'POST /v1/keys/rotate'))
    stop.abort()
    assert.equal((await running).code, 130)
  })
})
