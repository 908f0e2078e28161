import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { serfnode } from '../harness.ts'

describe('serfnode event', () => {
  let runDir: string
  let answer = { status: 202, body: {} }
  const requests: string[] = []
  const agent = createServer(async (request, response) => {
    let body = ''
    for await (const chunk of request) body += chunk
    requests.push(`${request.method} ${request.url} ${body}`)
    if (answer.status === 0) return request.socket.destroy()
    response.writeHead(answer.status, { 'content-type': 'application/problem+json' })
    response.end(JSON.stringify(answer.body))
  })
  before(async () => {
    runDir = mkdtempSync(join(tmpdir(), 'sn-cli-agent-'))
    await new Promise<void>((ready) => agent.listen(join(runDir, 'control.sock'), ready))
  })
  after(() => {
    agent.close()
    rmSync(runDir, { recursive: true })
  })
  const send = (...argv: string[]) =>
    serfnode(['event', ...argv], { inNode: true, runDir, env: { RPC_PORT: '1' } })

  test('sends through the agent, which enforces the rate limit', async () => {
    const { code, stderr } = await send('deploy', 'v1')
    assert.deepEqual([code, stderr], [0, ''])
    const [method, path, ...body] = requests[0]?.split(' ') ?? []
    assert.deepEqual([method, path], ['POST', '/v1/events'])
    assert.match(body.join(' '), /"name":"deploy"/)
  })

  test('reports the message of the agent when the rate limit is exceeded', async () => {
    answer = { status: 429, body: { detail: 'event deploy: try again in 80 ms', code: 'rate' } }
    const { code, stderr } = await send('deploy', 'v1')
    assert.equal(code, 1)
    assert.match(stderr, /^error: send the event: .*try again in 80 ms/)
  })

  test('does not resend if the agent died after receiving the event', async () => {
    answer = { status: 0, body: {} }
    const before = requests.length
    const { code, stderr } = await send('deploy', 'v1')
    assert.deepEqual([code, requests.length], [1, before + 1])
    assert.match(stderr, /^error: send the event: socket hang up/)
    assert.match(stderr, /it may have been sent/)
  })

  test('falls back to Serf if there is no agent', async () => {
    rmSync(join(runDir, 'control.sock'))
    const { code, stderr } = await send('deploy', 'v1')
    assert.equal(code, 1)
    assert.match(stderr, /^error: query serf: connect to serf at 127\.0\.0\.1:1/)
  })
})
