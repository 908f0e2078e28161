import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { createServer as createSocketServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { parseMirrors } from '../../scripts/setup/base.ts'
import { probeEngine } from '../../scripts/setup/engine-socket.ts'

describe('the mirrors for the base image', () => {
  test('are those of the machine', () => {
    const mirrors = parseMirrors(`
Types: deb
URIs: http://mirror.example/debian/
Suites: bookworm bookworm-updates

Types: deb
URIs: http://mirror.example/debian-security
`)
    assert.deepEqual(mirrors, {
      main: 'http://mirror.example/debian/',
      security: 'http://mirror.example/debian-security',
    })
    const line = 'deb [signed-by=/k.gpg] https://mirror.example/debian bookworm main'
    assert.equal(parseMirrors(line).main, 'https://mirror.example/debian')
  })

  test('are left to mmdebstrap on another distribution', () => {
    const none = { main: undefined, security: undefined }
    assert.deepEqual(parseMirrors('deb http://mirror.example/ubuntu noble main'), none)
    assert.deepEqual(parseMirrors(''), none)
  })
})

describe('probing an engine', () => {
  let folder = ''
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-probe-'))
  })
  after(() => rm(folder, { recursive: true }))

  const serve = async (name: string, status: number) => {
    const path = join(folder, name)
    const server = createServer((_, response) => response.writeHead(status).end())
    await new Promise<void>((resolve) => server.listen(path, resolve))
    return { path, [Symbol.dispose]: () => server.close() }
  }

  test('finds one that answers', async () => {
    using engine = await serve('ready', 200)
    assert.deepEqual(await probeEngine(engine.path), { type: 'ready' })
  })

  test('distinguishes a missing socket, a dead socket and a failing engine', async () => {
    assert.deepEqual(await probeEngine(join(folder, 'none')), { type: 'absent' })
    using failing = await serve('sick', 500)
    assert.deepEqual(await probeEngine(failing.path), { type: 'silent', reason: 'it answers 500' })
    const dead = join(folder, 'dead')
    // The socket file of a killed process stays.
    const listen = `require('net').createServer().listen('${dead}', () => process.kill(process.pid, 9))`
    spawnSync(process.execPath, ['-e', listen])
    assert.equal((await probeEngine(dead)).type, 'silent')
  })

  test('does not wait for one that never answers', async () => {
    const path = join(folder, 'mute')
    const server = createSocketServer(() => {})
    await new Promise<void>((resolve) => server.listen(path, resolve))
    assert.equal((await probeEngine(path)).type, 'silent')
    server.close()
  })
})
