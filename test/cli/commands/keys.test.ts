import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { fetchKeyHoldouts } from '../../../src/cli/local/agent-api.ts'
import { eventually } from '../../support/eventually.ts'
import { serfnode } from '../harness.ts'

describe('the gossip keys on the command line', () => {
  let runDir: string
  const asked: string[] = []
  const agent = createServer((request, response) => {
    asked.push(`${request.method} ${request.url}`)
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

  test('tell for whom older ones are kept in the words of the agent, if there is one', async () => {
    const { signal } = new AbortController()
    assert.deepEqual(await fetchKeyHoldouts({ runDir, signal }), ['db-1'])
    assert.equal(await fetchKeyHoldouts({ runDir: '/nowhere', signal }), undefined)
  })

  test('are not waited for after an interrupt', async () => {
    const stop = new AbortController()
    const running = serfnode(['keys', 'rotate'], { inNode: true, runDir, signal: stop.signal })
    await eventually(() => assert.equal(asked.at(-1), 'POST /v1/keys/rotate'))
    stop.abort()
    assert.equal((await running).code, 130)
  })
})
