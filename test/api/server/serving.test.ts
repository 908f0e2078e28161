// @test tier=fast long

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import type { MemberQueryRecord } from '../../../src/events/bus/types.ts'
import { deferred } from '../../../src/lib/async.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { get, getErrorCode, openRequest, sendRequest } from './http-request.ts'

const occupyPort = (port: number): Promise<Server> =>
  new Promise((resolve) => {
    const server = createServer().listen(port, '127.0.0.1', () => resolve(server))
  })

describe('the server', () => {
  test('reports a taken port and binds it once it is free; the socket is served meanwhile', async () => {
    const port = await freePort()
    const server = await occupyPort(port)
    const address = { host: '127.0.0.1', port }
    const setting = 'SERFNODE_API_PUBLISH'
    await using served = await startServer(createFakeNode(), [
      { address, setting, right: 'read', hosts: [] },
    ])
    assert.match(
      served.problems.get('port 0') ?? '',
      new RegExp(`port ${port} is taken.*give another SERFNODE_API_PUBLISH$`),
    )
    assert.equal((await sendRequest(served, '/healthz')).status, 200)
    await pause(1_500)
    assert.equal(
      served.reportedListeners.length,
      2,
      'the problem is reported once, not on every retry',
    )
    await new Promise((resolve) => server.close(resolve))
    await eventually(() => assert.equal(served.problems.get('port 0'), undefined))
    assert.equal((await sendRequest({ port }, '/healthz')).status, 200)
  })

  test("replaces a previous agent's socket, and only the owner may use the new one", async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    assert.equal(statSync(served.socketPath).mode & 0o777, 0o600)
    const leaveStaleSocket = `require('net').createServer().listen('${served.socketPath}.old', () => process.kill(process.pid, 'SIGKILL'))`
    assert.throws(() =>
      execFileSync(process.execPath, ['-e', leaveStaleSocket], { stdio: 'ignore' }),
    )
    assert.ok(statSync(`${served.socketPath}.old`).isSocket())
    const address = { path: `${served.socketPath}.old` }
    await using again = await startServer(node, [{ address, right: 'read' }])
    assert.equal(again.problems.get('port 0'), undefined)
    assert.equal((await sendRequest({ socketPath: address.path }, '/healthz')).status, 200)
  })

  test('stops immediately on abort, closing all streams and watches', async () => {
    const node = createFakeNode()
    const served = await startServer(node)
    const stream = await openRequest(served, '/v1/stream')
    const watch = sendRequest(served, '/v1/node?watch=x').then(() =>
      get(served, '/v1/node').then(({ index }) =>
        sendRequest(served, `/v1/node?watch=${index}&wait=5m`),
      ),
    )
    stream.on('error', () => {})
    stream.resume()
    watch.catch(() => {})
    await pause(100)
    await served[Symbol.asyncDispose]()
    await assert.rejects(watch)
  })

  test("fails when the catalog's feed ends, so that the agent restarts it", async () => {
    const node = createFakeNode()
    const end = new AbortController()
    const { changes } = node.api.catalog
    node.api.catalog.changes = (signal) => changes(AbortSignal.any([signal, end.signal]))
    await using served = await startServer(node)
    end.abort()
    await assert.rejects(served.running, { code: 'catalog-ended' })
    await assert.rejects(sendRequest(served, '/healthz'))
  })

  test('restarts, stops and starts a child, and reports an unknown one', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    for (const verb of ['restart', 'stop', 'start']) {
      const { status } = await sendRequest(served, `/v1/children/db/${verb}`, { method: 'POST' })
      assert.equal(status, 204)
    }
    assert.deepEqual(node.actions, ['restart db', 'stop db', 'start db'])
    const none = await sendRequest(served, '/v1/children/nobody/stop', { method: 'POST' })
    assert.match(none.text, /this node has no child nobody; it has web, db/)
    assert.equal(
      await getErrorCode(served, '/v1/children/db/stop', { method: 'POST', body: {} }),
      '400 json',
    )
  })

  test('streams logs line by line, and stops following when the client disconnects', async () => {
    const node = createFakeNode()
    let ended = false
    node.stubs.lines = async function* (follow, signal) {
      const line = { time: '2026-01-01T00:00:00Z', stream: 'stderr' as const, line: 'one' }
      yield line
      while (follow && !signal.aborted) await pause(20, signal)
      ended = true
    }
    await using served = await startServer(node)
    const following = await openRequest(served, '/v1/children/db/logs?follow')
    const [first] = (await new Promise<Buffer>((resolve) => following.once('data', resolve)))
      .toString()
      .split('\n')
    assert.equal(JSON.parse(first ?? '').line, 'one')
    following.destroy()
    await eventually(() => assert.equal(ended, true))
    const plain = await sendRequest(served, '/v1/children/db/logs', {
      headers: { accept: 'text/plain' },
    })
    assert.equal(plain.text, 'one\n')
  })

  test('refuses logs of a child without a container, as JSON and as text', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    node.stubs.control = () => new DockerError('conflict', 'child db has no container now')
    for (const accept of ['application/x-ndjson', 'text/plain']) {
      const refused = await getErrorCode(served, '/v1/children/db/logs', { headers: { accept } })
      assert.equal(refused, '409 conflict')
    }
  })

  test('streams query answers one by one, and aborts the query when the client disconnects', async () => {
    const node = createFakeNode()
    let aborted = false
    node.stubs.answers = async function* ({ signal }): AsyncGenerator<MemberQueryRecord> {
      yield { type: 'answer', id: 'a.1', name: 'a', payload: Buffer.from('1') }
      await pause(600_000, signal)
      aborted = signal.aborted
    }
    await using served = await startServer(node)
    const headers = { accept: 'application/x-ndjson' }
    const request = { method: 'POST', body: { name: 'load' }, headers }
    const response = await openRequest(served, '/v1/queries', request)
    const first = await new Promise<Buffer>((resolve) => response.once('data', resolve))
    assert.deepEqual(JSON.parse(first.toString()), {
      type: 'answer',
      id: 'a.1',
      name: 'a',
      payload: '1',
    })
    response.destroy()
    await eventually(() => assert.equal(aborted, true))
  })

  test('refuses queries over the concurrency limit, and frees their slots afterwards', async () => {
    const node = createFakeNode()
    const released = deferred()
    node.stubs.answers = async function* (): AsyncGenerator<MemberQueryRecord> {
      await released.promise
      yield { type: 'end', answered: 0, none: 1, silent: [] }
    }
    await using served = await startServer(node)
    const query = { method: 'POST', body: { name: 'load' } }
    const first = Array.from({ length: 16 }, () => sendRequest(served, '/v1/queries', query))
    await eventually(() => assert.equal(node.receivedQueries.length, 16))
    assert.equal(await getErrorCode(served, '/v1/queries', query), '503 busy')
    released.resolve()
    for (const { status } of await Promise.all(first)) assert.equal(status, 200)
    assert.equal((await sendRequest(served, '/v1/queries', query)).status, 200)
  })

  test("exposes the node's metrics, labelled only with known routes", async () => {
    const node = createFakeNode()
    const channels = node.api.peers.channels()
    const unknown = { id: 'd.1', name: 'd', channel: 'unknown' } as const
    node.api.peers.channels = () => [...channels, unknown]
    const status = node.api.node.status()
    const health = {
      status: 'unhealthy',
      since: '2027-01-15T08:00:00Z',
      output: 'disk\n"a" full',
    } as const
    const unhealthy = {
      ...status,
      children: status.children.map((child) => ({ ...child, health })),
    }
    node.api.node.status = () => unhealthy
    await using served = await startServer(node)
    await sendRequest(served, '/v1/children/db')
    await sendRequest(served, '/v1/made-up-by-a-caller')
    const { text, headers } = await sendRequest(served, '/metrics')
    assert.match(headers['content-type'] ?? '', /^text\/plain; version=0\.0\.4/)
    for (const line of [
      'serfnode_members{status="alive"} 2',
      'serfnode_services 2',
      'serfnode_peer_channels{state="ok"} 1',
      'serfnode_peer_channels{state="unknown"} 1',
      'serfnode_children{state="running"} 2',
      'serfnode_child_restarts_total{child="db"} 2',
      'serfnode_child_illness_info{child="db",output="disk \\"a\\" full"} 1',
      'serfnode_handler_runs_total{handler="all.sh"} 3',
      'serfnode_handler_seconds{handler="all.sh",quantile="0.95"} 0.02',
      'serfnode_http_requests_total{route="/v1/children/{child}",status="200"} 1',
      'serfnode_http_requests_total{route="none",status="404"} 1',
    ]) {
      assert.ok(text.split('\n').includes(line), `${line} in ${text}`)
    }
    assert.doesNotMatch(text, /made-up/)
    for (const name of text.matchAll(/^(\w+)/gm)) assert.match(name[0], /^serfnode_/)
  })
})
