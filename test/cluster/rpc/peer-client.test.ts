import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { createServer as createHttp } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { createTestClient, credentials, startPeerServer } from './peer-fixtures.ts'

const call = (path = '/healthz', answerMs = 60_000) => ({
  path,
  answerMs,
  maxBytes: 1_000,
  signal: new AbortController().signal,
})

const listening = async (server: Server) => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
}

describe('a call over the channel', () => {
  test('is answered by whoever has the same key, and needs no other proof', async () => {
    using other = await startPeerServer((request, response) => {
      response.statusCode = 201
      response.end(`${request.url} ${request.headers['accept']}`)
    })
    using own = createTestClient()
    const { status, body } = await own.read(other.place, call('/v1/node?watch=x'))
    assert.deepEqual([status, body.toString()], [201, '/v1/node?watch=x application/json'])
  })

  test('uses a connection again, and a new one where that has ended meanwhile', async () => {
    using other = await startPeerServer()
    using own = createTestClient()
    for (let at = 0; at < 5; at++) await own.read(other.place, call())
    assert.equal(other.connections(), 1)
    other.cut()
    assert.equal((await own.read(other.place, call())).status, 200)
    assert.equal(other.connections(), 2)
  })

  test('with another key, or of another cluster, reaches nobody', async () => {
    let asked = 0
    using other = await startPeerServer((_request, response) => {
      asked++
      response.end()
    })
    using stranger = createTestClient(credentials('evil.000001', { key: randomBytes(32) }))
    await assert.rejects(stranger.read(other.place, call()), {
      code: 'peer-key',
      retryable: false,
      message: /db-1.00000a at 127.0.0.1:\d+: it does not have the secret/,
    })
    using foreign = createTestClient(credentials('web.000001', { cluster: 'fedcba9876543210' }))
    await assert.rejects(foreign.read(other.place, call()), { code: 'peer-key' })
    assert.equal(asked, 0)
  })

  test('to an end with another key sends it nothing', async () => {
    let asked = 0
    const key = randomBytes(32)
    using other = await startPeerServer(() => asked++, { key })
    using own = createTestClient()
    await assert.rejects(own.read(other.place, call()), { code: 'peer-key' })
    assert.equal(asked, 0)
  })

  test('to a port that is closed, silent, or speaks something else says which', async () => {
    using own = createTestClient()
    const closed = createServer()
    const nowhere = await listening(closed)
    closed.close()
    await assert.rejects(own.read(nowhere, call()), {
      code: 'peer-unreachable',
      retryable: true,
      message: /nobody listens there/,
    })
    const silent = createServer((socket) => void socket.on('error', () => {}))
    await assert.rejects(own.read(await listening(silent), call('/', 100)), {
      code: 'peer-timeout',
      message: /no answer within 100 ms/,
    })
    silent.close()
    const plain = createHttp((_request, response) => response.end())
    await assert.rejects(own.read(await listening(plain), call()), { code: 'peer-key' })
    plain.close()
  })

  test('of another member than the one asked for is refused', async () => {
    using other = await startPeerServer()
    using own = createTestClient()
    await assert.rejects(own.read({ ...other.place, id: 'web-1.00000b' }, call()), {
      code: 'peer-other',
      message: /db-1.00000a is at that address now/,
    })
    const { id: _, ...seed } = other.place
    assert.equal((await own.read(seed, call())).status, 200)
  })

  test('is cut when more comes than was asked for, however much', async () => {
    let sent = 0
    using other = await startPeerServer((_request, response) => {
      const more = (): void => {
        while (!response.destroyed && response.write(Buffer.alloc(64 * 1024))) sent += 64 * 1024
      }
      response.on('drain', more)
      more()
    })
    using own = createTestClient()
    await assert.rejects(own.read(other.place, call()), {
      code: 'peer-answer',
      message: /more than 1000 bytes/,
    })
    const before = sent
    await new Promise((resolve) => setImmediate(resolve))
    assert.ok(sent < 20 * 1024 * 1024, `${before} bytes, then ${sent}`)
  })

  test('has its time for all of an answer that drips', async () => {
    using other = await startPeerServer((_request, response) => {
      const dripping = setInterval(() => response.write('x'), 20)
      response.on('close', () => clearInterval(dripping))
    })
    using own = createTestClient()
    await assert.rejects(own.read(other.place, call('/', 150)), { code: 'peer-timeout' })
  })

  test('ends with its signal, also in the middle of a stream', async () => {
    let closed = false
    using other = await startPeerServer((_request, response) => {
      response.write('first')
      response.on('close', () => {
        closed = true
      })
    })
    using own = createTestClient()
    const stop = new AbortController()
    const { body } = await own.open(other.place, { ...call(), signal: stop.signal })
    const reading = (async () => {
      for await (const piece of body) if (`${piece}` === 'first') stop.abort()
    })()
    await assert.rejects(reading, { name: 'AbortError' })
    await eventually(() => assert.equal(closed, true))
  })

  test('tells a connection that is lost in the middle of an answer', async () => {
    using other = await startPeerServer((_request, response) => {
      response.write('first')
    })
    using own = createTestClient()
    const { body } = await own.open(other.place, call())
    const reading = (async () => {
      for await (const _ of body) other.cut()
    })()
    await assert.rejects(reading, { code: 'peer-unreachable', retryable: true })
  })

  test('to something that is no HTTP is no answer', async () => {
    using other = await startPeerServer((request) => {
      request.socket.end('SSH-2.0-nothing\r\n\r\n')
    })
    using own = createTestClient()
    await assert.rejects(own.read(other.place, call()), { code: 'peer-answer' })
  })
})
