// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { request } from 'node:http'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { pack } from 'tar-stream'
import { connectDocker, type ImageBuildOptions } from '../../../src/drivers/docker/client.ts'
import { http } from './fake-engine.ts'
import { IMAGE, Labels, realEngine } from './real-engine.ts'

const SOCKET = '/var/run/docker.sock'
const { docker, prefix, create } = realEngine('buildkit')

/** The real engine without /session and /grpc. As in API 1.53, HTTP/2 on the socket reaches BuildKit. */
const openEngineWithoutRoutes = async (t: TestContext) => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-'))
  const socketPath = join(folder, 'docker.sock')
  const serve = async (client: Socket): Promise<void> => {
    const [first] = await once(client, 'data')
    client.pause().unshift(first)
    if (/^POST \S+\/(session|grpc) /.test(String(first)))
      return void client.resume().end(http(404, '{"message":"page not found"}'))
    const headers = { Connection: 'Upgrade', Upgrade: 'h2c' }
    const upgrade = async (): Promise<Socket> => {
      const call = request({ socketPath: SOCKET, method: 'POST', path: '/grpc', headers })
      const [, socket, head] = await once(call.end(), 'upgrade')
      socket.unshift(head)
      return socket
    }
    const engine = String(first).startsWith('PRI ') ? await upgrade() : connect(SOCKET)
    client.on('close', () => engine.destroy())
    client.pipe(engine.on('error', () => client.destroy())).pipe(client)
  }
  const server = createServer((client) => {
    serve(client.on('error', () => {})).catch(() => client.destroy())
  })
  await once(server.listen(socketPath), 'listening')
  t.after(() => {
    server.close()
    return rm(folder, { recursive: true })
  })
  return connectDocker({ socketPath, timeoutMs: 60_000 })
}

const DOCKERFILE = `FROM ${IMAGE}\nCOPY large /\nRUN --mount=type=secret,id=key cp /run/secrets/key /key`

for (const [name, advanced] of [
  ['engine', undefined],
  ['control', {}],
] as const) {
  test(`an engine without /session and /grpc builds through the ${name} API`, async (t) => {
    const files = { Dockerfile: DOCKERFILE, large: 'x'.repeat(3 << 20) }
    const context = pack()
    for (const [name, content] of Object.entries(files)) context.entry({ name }, content)
    context.finalize()
    const entries = Object.entries(files).map(([path, content]) => ({
      type: 'file' as const,
      path,
      mode: 0o644,
      mtime: new Date(0),
      size: content.length,
      read: () => [Buffer.from(content)],
    }))
    const options: ImageBuildOptions = {
      tag: `${prefix}-${name}`,
      labels: Labels,
      buildkit: true,
      noCache: true,
      secrets: new Map([['key', Buffer.from(name)]]),
      ...(advanced && { advanced, folders: { context: () => entries, dockerfile: () => entries } }),
    }
    await (await openEngineWithoutRoutes(t)).buildImage(context, options)
    const id = await create(name, { Image: options.tag })
    assert.equal(await docker.readFile(id, '/key'), name)
  })
}
