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
const HANDED_ON = { 'x-serfnode-handed-on': '1' }

describe('who reads slowly', () => {
  const readers: IncomingMessage[] = []
  afterEach(() => {
    for (const reader of readers.splice(0)) reader.destroy()
  })

  /** A node that children and other nodes reach, each at a place of their own. */
  const world = async () => {
    const node = createFakeNode()
    node.bodies.set(DIGEST, Buffer.alloc(1_000_000, 1))
    node.behave.lines = async function* (_follow, signal) {
      yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line: 'hello' }
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
    const folder = mkdtempSync(join(tmpdir(), 'sntest-slow-'))
    const near = { socketPath: join(folder, 'children.sock') }
    const place = { path: near.socketPath }
    const far = await startServer(node, [{ place, right: 'events' }], { right: 'peer' })
    const raise = (): Promise<{ status: number }> =>
      sendRequest(near, '/v1/events', {
        method: 'POST',
        body: { name: 'deploy', payload_base64: Buffer.alloc(500_000).toString('base64') },
      })
    return {
      near,
      far,
      raise,
      async [Symbol.asyncDispose]() {
        for (const reader of readers.splice(0)) reader.destroy()
        await far[Symbol.asyncDispose]()
        rmSync(folder, { recursive: true })
      },
    }
  }
  type To = { socketPath: string }
  /** Readers who take nothing; more than the kernel holds waits for each. */
  const hold = async (count: number, to: To, path: string, headers = {}): Promise<number[]> => {
    const some = Array.from({ length: count }, () => openRequest(to, path, { headers }))
    const answers = await Promise.all(some)
    readers.push(...answers)
    return answers.map(({ statusCode = 0 }) => statusCode)
  }

  test('of large payloads in a child keeps only children waiting', async () => {
    await using the = await world()
    assert.deepEqual(await hold(4, the.near, BODY), [200, 200, 200, 200])
    assert.equal(await getErrorCode(the.near, BODY), '503 busy')
    assert.equal((await sendRequest(the.far, BODY)).status, 200)
    assert.equal((await the.raise()).status, 202)
    // What is not here is said, however many read.
    assert.equal(await getErrorCode(the.near, `/v1/bodies/${'b'.repeat(43)}`), '404 not-found')
  })

  test('of large payloads in a child of another node keeps no node waiting', async () => {
    await using the = await world()
    await hold(4, the.far, BODY, HANDED_ON)
    assert.equal(await getErrorCode(the.far, BODY, { headers: HANDED_ON }), '503 busy')
    assert.equal((await sendRequest(the.far, BODY)).status, 200)
    assert.equal((await the.raise()).status, 202)
  })

  test('of large payloads in other nodes keeps neither children nor raisers waiting', async () => {
    await using the = await world()
    await hold(4, the.far, BODY)
    assert.equal(await getErrorCode(the.far, BODY), '503 busy')
    assert.equal((await sendRequest(the.near, BODY)).status, 200)
    assert.equal((await the.raise()).status, 202)
  })

  test('of logs in other nodes keeps nobody of this node waiting', async () => {
    await using the = await world()
    const logs = '/v1/logs?follow'
    assert.deepEqual(new Set(await hold(32, the.far, logs)), new Set([200]))
    assert.equal(await getErrorCode(the.far, logs), '503 busy')
    assert.deepEqual(await hold(1, the.near, logs), [200])
  })
})
