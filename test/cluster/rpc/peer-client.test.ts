import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { createServer as createHttp } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { createTestClient, credentials, startPeerServer } from './peer-fixtures.ts'

const requestOptions = (path = '/healthz', timeoutMs = 60_000) => ({
  path,
  timeoutMs,
  maxBytes: 1_000,
  signal: new AbortController().signal,
})

const listening = async (server: Server) => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
}

describe('the peer client', () => {
  test('gets a response from a server with the same key', async () => {
    using server = await startPeerServer((request, response) => {
      response.statusCode = 201
      response.end(`${request.url} ${request.headers['accept']}`)
    })
    using client = createTestClient()
    const { status, body } = await client.read(server.address, requestOptions('/v1/node?watch=x'))
    assert.deepEqual([status, body.toString()], [201, '/v1/node?watch=x application/json'])
  })

  test('reuses a connection, and opens a new one if it was closed', async () => {
    using server = await startPeerServer()
    using client = createTestClient()
    for (let attempt = 0; attempt < 5; attempt++)
      await client.read(server.address, requestOptions())
    assert.equal(server.connections(), 1)
    server.closeConnections()
    assert.equal((await client.read(server.address, requestOptions())).status, 200)
    assert.equal(server.connections(), 2)
  })

  test('is refused with another key or another cluster id', async () => {
    let requests = 0
    using server = await startPeerServer((_request, response) => {
      requests++
      response.end()
    })
    using stranger = createTestClient(credentials('evil.000001', { key: randomBytes(32) }))
    await assert.rejects(stranger.read(server.address, requestOptions()), {
      code: 'peer-key',
      retryable: false,
      message: /db-1.00000a at 127.0.0.1:\d+: it does not have the secret/,
    })
    using foreign = createTestClient(credentials('web.000001', { cluster: 'fedcba9876543210' }))
    await assert.rejects(foreign.read(server.address, requestOptions()), { code: 'peer-key' })
    assert.equal(requests, 0)
  })

  test('sends no request to a server with another key', async () => {
    let requests = 0
    const key = randomBytes(32)
    using server = await startPeerServer(() => requests++, { key })
    using client = createTestClient()
    await assert.rejects(client.read(server.address, requestOptions()), { code: 'peer-key' })
    assert.equal(requests, 0)
  })

  test('distinguishes a closed port, a silent one and another protocol', async () => {
    using client = createTestClient()
    const closed = createServer()
    const closedAddress = await listening(closed)
    closed.close()
    await assert.rejects(client.read(closedAddress, requestOptions()), {
      code: 'peer-unreachable',
      retryable: true,
      message: /connection refused/,
    })
    const silent = createServer((socket) => void socket.on('error', () => {}))
    await assert.rejects(client.read(await listening(silent), requestOptions('/', 100)), {
      code: 'peer-timeout',
      message: /no answer within 100 ms/,
    })
    silent.close()
    const plain = createHttp((_request, response) => response.end())
    await assert.rejects(client.read(await listening(plain), requestOptions()), {
      code: 'peer-key',
    })
    plain.close()
  })

  test('rejects a response from a different member than expected', async () => {
    using server = await startPeerServer()
    using client = createTestClient()
    await assert.rejects(client.read({ ...server.address, id: 'web-1.00000b' }, requestOptions()), {
      code: 'peer-other',
      message: /db-1.00000a is at that address now/,
    })
    const { id: _, ...seed } = server.address
    assert.equal((await client.read(seed, requestOptions())).status, 200)
  })

  test('aborts a response that exceeds the size limit', async () => {
    let sent = 0
    using server = await startPeerServer((_request, response) => {
      const more = (): void => {
        while (!response.destroyed && response.write(Buffer.alloc(64 * 1024))) sent += 64 * 1024
      }
      response.on('drain', more)
      more()
    })
    using client = createTestClient()
    await assert.rejects(client.read(server.address, requestOptions()), {
      code: 'peer-answer',
      message: /more than 1000 bytes/,
    })
    const before = sent
    await new Promise((resolve) => setImmediate(resolve))
    assert.ok(sent < 20 * 1024 * 1024, `${before} bytes, then ${sent}`)
  })

  test('applies its timeout to the whole of a slow response', async () => {
    using server = await startPeerServer((_request, response) => {
      const dripping = setInterval(() => response.write('x'), 20)
      response.on('close', () => clearInterval(dripping))
    })
    using client = createTestClient()
    await assert.rejects(client.read(server.address, requestOptions('/', 150)), {
      code: 'peer-timeout',
    })
  })

  test('stops when its signal aborts, even in the middle of a stream', async () => {
    let closed = false
    using server = await startPeerServer((_request, response) => {
      response.write('first')
      response.on('close', () => {
        closed = true
      })
    })
    using client = createTestClient()
    const stop = new AbortController()
    const { body } = await client.open(server.address, { ...requestOptions(), signal: stop.signal })
    const reading = (async () => {
      for await (const chunk of body) if (`${chunk}` === 'first') stop.abort()
    })()
    await assert.rejects(reading, { name: 'AbortError' })
    await eventually(() => assert.equal(closed, true))
  })

  test('reports a connection that is lost in the middle of a response', async () => {
    using server = await startPeerServer((_request, response) => {
      response.write('first')
    })
    using client = createTestClient()
    const { body } = await client.open(server.address, requestOptions())
    const reading = (async () => {
      for await (const _ of body) server.closeConnections()
    })()
    await assert.rejects(reading, { code: 'peer-unreachable', retryable: true })
  })

  test('rejects a response that is not HTTP', async () => {
    using server = await startPeerServer((request) => {
      request.socket.end('SSH-2.0-nothing\r\n\r\n')
    })
    using client = createTestClient()
    await assert.rejects(client.read(server.address, requestOptions()), { code: 'peer-answer' })
  })
})
