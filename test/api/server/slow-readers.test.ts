import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, test } from 'node:test'
import { createFakeNode, startServer } from './fake-node.ts'
import { getErrorCode, openRequest, sendRequest } from './http-request.ts'

const DIGEST = 'a'.repeat(43)
const BODY = `/v1/bodies/${DIGEST}`
const FORWARDED = { 'x-serfnode-handed-on': '1' }

describe('slow readers', () => {
  const readers: IncomingMessage[] = []
  afterEach(() => {
    for (const reader of readers.splice(0)) reader.destroy()
  })

  /** A node with one listener for children and one for other nodes. */
  const startNode = async () => {
    const node = createFakeNode()
    node.bodies.set(DIGEST, Buffer.alloc(1_000_000, 1))
    node.stubs.lines = async function* (_follow, signal) {
      yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line: 'hello' }
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
    const folder = mkdtempSync(join(tmpdir(), 'sntest-slow-'))
    const local = { socketPath: join(folder, 'children.sock') }
    const address = { path: local.socketPath }
    const peer = await startServer(node, [{ address, right: 'events' }], { right: 'peer' })
    const emit = (): Promise<{ status: number }> =>
      sendRequest(local, '/v1/events', {
        method: 'POST',
        body: { name: 'deploy', payload_base64: Buffer.alloc(500_000).toString('base64') },
      })
    return {
      local,
      peer,
      emit,
      async [Symbol.asyncDispose]() {
        for (const reader of readers.splice(0)) reader.destroy()
        await peer[Symbol.asyncDispose]()
        rmSync(folder, { recursive: true })
      },
    }
  }
  type SocketAddress = { socketPath: string }
  /** Opens responses and reads none of them; each is larger than the kernel's buffer. */
  const openStalled = async (
    count: number,
    server: SocketAddress,
    path: string,
    headers = {},
  ): Promise<number[]> => {
    const requests = Array.from({ length: count }, () => openRequest(server, path, { headers }))
    const responses = await Promise.all(requests)
    readers.push(...responses)
    return responses.map(({ statusCode = 0 }) => statusCode)
  }

  test('of large payloads in a child block only other children', async () => {
    await using node = await startNode()
    assert.deepEqual(await openStalled(4, node.local, BODY), [200, 200, 200, 200])
    assert.equal(await getErrorCode(node.local, BODY), '503 busy')
    assert.equal((await sendRequest(node.peer, BODY)).status, 200)
    assert.equal((await node.emit()).status, 202)
    // An unknown payload is still reported when all slots are taken.
    assert.equal(await getErrorCode(node.local, `/v1/bodies/${'b'.repeat(43)}`), '404 not-found')
  })

  test('of large payloads in a child of another node do not block nodes', async () => {
    await using node = await startNode()
    await openStalled(4, node.peer, BODY, FORWARDED)
    assert.equal(await getErrorCode(node.peer, BODY, { headers: FORWARDED }), '503 busy')
    assert.equal((await sendRequest(node.peer, BODY)).status, 200)
    assert.equal((await node.emit()).status, 202)
  })

  test('of large payloads in other nodes block neither children nor new events', async () => {
    await using node = await startNode()
    await openStalled(4, node.peer, BODY)
    assert.equal(await getErrorCode(node.peer, BODY), '503 busy')
    assert.equal((await sendRequest(node.local, BODY)).status, 200)
    assert.equal((await node.emit()).status, 202)
  })

  test('of logs in other nodes do not block local clients', async () => {
    await using node = await startNode()
    const logs = '/v1/logs?follow'
    assert.deepEqual(new Set(await openStalled(32, node.peer, logs)), new Set([200]))
    assert.equal(await getErrorCode(node.peer, logs), '503 busy')
    assert.deepEqual(await openStalled(1, node.local, logs), [200])
  })
})
