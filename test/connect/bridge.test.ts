// The client over the real bridge program, with a process of this machine in place of the exec.
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import { PROBE_MS } from '../../src/connect/api/exchange.ts'
import { createHostClient, withTimeout } from '../../src/connect/api/host-client.ts'
import { hasApiCode, isAgentDown } from '../../src/connect/api/node-error.ts'
import { connectControlSocket } from '../../src/connect/bridge/bridge.ts'
import { WINDOW_BYTES } from '../../src/connect/bridge/frames.ts'
import { connectHostEngine } from '../../src/connect/engine/host-engines.ts'
import type { Docker } from '../../src/drivers/docker/client.ts'

const echoPath: RequestListener = ({ url }, response) =>
  response.end(JSON.stringify({ index: 'i', self: url, hosts: [] }))

const startNode = (t: TestContext, handle = echoPath, patienceS = 20) => {
  const folder = mkdtempSync(join(tmpdir(), 'bridge-'))
  const path = join(folder, 's')
  const agent = createServer(handle).listen(path)
  const execs: ChildProcess[] = []
  t.after(() => {
    for (const exec of execs) exec.kill()
    agent.close().closeAllConnections()
    rmSync(folder, { recursive: true })
  })
  const execStream = async (_: string, { cmd, stdin }: { cmd: string[]; stdin: Readable }) => {
    const exec = spawn(cmd[0]!, [...cmd.slice(1, -2), path, `${patienceS}`])
    execs.push(exec)
    stdin.pipe(exec.stdin).on('error', () => {})
    return { output: exec.stdout.map((data) => ({ stream: 'stdout', data })) }
  }
  const docker = { execStream, version: async () => ({}) } as unknown as Docker
  const client = createHostClient(docker, 'node', new AbortController().signal)
  return { agent, path, execs, docker, client }
}

const isLost = (error: unknown) => hasApiCode(error, 'lost')

describe('the bridge', { skip: process.platform !== 'linux' }, () => {
  test('carries the requests of all clients of a node in one exec', async (t) => {
    const { client, execs } = startNode(t)
    const ask = async (_: unknown, n: number) =>
      assert.equal(
        (await withTimeout(client, 60_000).hosts({ without: `${n}` })).self,
        `/v1/hosts?without=${n}`,
      )
    await Promise.all(Array.from({ length: 100 }, ask))
    await client.until('/v1/hosts', ({ self }) => self === '/v1/hosts?watch=i&wait=30000ms')
    assert.equal(execs.length, 1)
  })

  test('keeps the code of a refusal, also if the body was not read', async (t) => {
    const failure = { status: 413, code: 'body-size', detail: 'too large' }
    const { client } = startNode(t, (_, response) =>
      response.writeHead(413).end(JSON.stringify(failure)),
    )
    await assert.rejects(client.post('/v1/kv', { value: 'x'.repeat(2 * WINDOW_BYTES) }), {
      failure,
    })
  })

  test('waits for an agent that restarts, but not forever', async (t) => {
    const { client, agent, path } = startNode(t)
    await client.hosts()
    agent.close()
    const waiting = client.hosts()
    const dead = startNode(t, echoPath, 0)
    dead.agent.close()
    await assert.rejects(dead.client.hosts(), isAgentDown)
    agent.listen(path)
    await waiting
  })

  test('does not repeat a request during which the node stops, and reconnects for the next', async (t) => {
    let posts = 0
    const { client, execs } = startNode(t, (request, response) => {
      if (request.method === 'GET') echoPath(request, response)
      else execs[posts++]?.kill()
    })
    await assert.rejects(client.post('/v1/rebalance'), isLost)
    await client.hosts()
    assert.deepEqual([posts, execs.length], [1, 2])
  })

  test('fails a response that is cut off between two lines', async (t) => {
    const { client, agent } = startNode(t, (_, response) => response.write('{}\n'))
    const states = client.follow('/v1/projects/shop/up')
    await states.next()
    agent.closeAllConnections()
    await assert.rejects(states.next(), isLost)
  })

  test('gives up on an agent that hangs, also in a request without a deadline', async (t) => {
    const { client, agent } = startNode(t, () => {})
    t.mock.timers.enable({ apis: ['setInterval'] })
    agent.on('request', () => t.mock.timers.tick(PROBE_MS))
    await assert.rejects(client.hosts(), /does not answer/)
    await assert.rejects(client.post('/v1/rebalance'), /does not answer/)
  })

  test('exits when its command dies during a request', async (t) => {
    const { client, execs } = startNode(t, () => execs[0]?.stdin?.destroy())
    await assert.rejects(client.hosts(), isLost)
  })

  test('holds back only a tunnel that is not read, whose output outlasts its input', async (t) => {
    const { client, agent, docker } = startNode(t)
    agent.on('connect', (_, socket) => socket.pipe(socket).write('!'))
    const tunnel = connectControlSocket(docker, 'node')
    tunnel.write('CONNECT h2 HTTP/1.1\r\n\r\n')
    await once(tunnel, 'readable')
    const bytes = randomBytes(4 * WINDOW_BYTES)
    tunnel.end(bytes)
    while (tunnel.readableLength < WINDOW_BYTES) await client.hosts()
    for (let i = 0; i < 30; i++) await client.hosts()
    assert.ok(tunnel.readableLength < 1.5 * WINDOW_BYTES)
    assert.ok((await buffer(tunnel)).subarray(1).equals(bytes))
  })

  test('reaches the engine of another host, and names a host that is refused', async (t) => {
    const { client, agent, execs } = startNode(t)
    agent.on('connect', ({ url }, socket) => {
      if (url !== 'h2') return socket.destroy()
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      return socket
        .on('error', () => {})
        .on('end', () => socket.end())
        .on('data', () =>
          socket.write('HTTP/1.1 200 OK\r\napi-version: 1.44\r\ncontent-length: 2\r\n\r\n[]'),
        )
    })
    const list = (id: string) => connectHostEngine(client, { id, name: id }).listContainers({})
    assert.deepEqual(await list('h2'), [])
    await assert.rejects(list('h3'), /the host h3 does not answer/)
    assert.equal(execs.length, 1)
  })

  test('opens many tunnels under one signal without a warning of a leak', async (t) => {
    const { client, agent } = startNode(t)
    agent.on('connect', (_, socket) => socket.destroy())
    const warn = t.mock.method(process, 'emitWarning', () => {})
    const gateway = { ...client, signal: new AbortController().signal }
    const list = () => connectHostEngine(gateway, { id: 'h2', name: 'h2' }).listContainers({})
    await Promise.allSettled(Array.from({ length: 20 }, list))
    assert.equal(warn.mock.callCount(), 0)
  })
})
