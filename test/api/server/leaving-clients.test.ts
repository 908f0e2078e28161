// @test tier=fast long

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { Duplex } from 'node:stream'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { BLOCKING_ROUTES } from '../../../src/api/consul/catalog-routes.ts'
import { deferred } from '../../../src/lib/async.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { sendRequest, type TestRequest } from './http-request.ts'
import { CASES } from './sample-requests.ts'

const MOMENTS = ['before', 'during', 'after'] as const

/**
 * Wraps all functions of an API, however deep. It can hold back their promises, makes streams last
 * until their signal aborts, and knows which signals, streams and connections are still open.
 */
const watchApi = <Api extends object>(api: Api) => {
  const open = new Map<object, string>()
  let gate = { reached: deferred(), released: Promise.resolve() }

  async function* prolong(items: AsyncIterable<unknown>, name: string, signal?: AbortSignal) {
    open.set(items, `the stream of ${name}`)
    try {
      yield* items
      if (signal) await untilAborted(signal)
    } finally {
      open.delete(items)
    }
  }
  const watchResult = (result: unknown, name: string, signal?: AbortSignal): unknown => {
    if (result instanceof Duplex) {
      open.set(result, `the connection of ${name}`)
      return result.on('close', () => open.delete(result))
    }
    const isStream = Symbol.asyncIterator in Object(result)
    if (isStream) return prolong(result as AsyncIterable<unknown>, name, signal)
    return wrap(result, name, signal)
  }
  const wrap = <T>(value: T, name: string, outer?: AbortSignal): T => {
    if (typeof value === 'function')
      return ((...args: { signal?: unknown }[]) => {
        const signal = args
          .map((arg) => arg?.signal ?? arg)
          .find((arg) => arg instanceof AbortSignal)
        if (signal && !signal.aborted) {
          open.set(signal, `the signal of ${name}`)
          signal.addEventListener('abort', () => open.delete(signal))
        }
        const result = value(...args)
        if (!(result instanceof Promise)) return watchResult(result, name, signal)
        return result.then(async (resolved) => {
          const watched = watchResult(resolved, name, signal)
          gate.reached.resolve()
          await gate.released
          return watched
        })
      }) as T
    if (value?.constructor !== Object || Object.isFrozen(value)) return value
    return new Proxy(value, {
      get: (target, key) => {
        const field = Reflect.get(target, key)
        const path = `${name}.${String(key)}`
        return key === 'body' && outer ? watchResult(field, path, outer) : wrap(field, path)
      },
    })
  }
  return {
    api: wrap(api, 'api'),
    open,
    hold: () => {
      const released = deferred()
      gate = { reached: deferred(), released: released.promise }
      return { reached: gate.reached.promise, release: () => released.resolve() }
    },
  }
}

const toBytes = (method: string, path: string, { headers, body }: TestRequest = {}): string => {
  const text = body === undefined ? '' : JSON.stringify(body)
  const all = { host: 'localhost', 'content-length': text.length, ...headers }
  const lines = Object.entries({ ...all, ...(text && { 'content-type': 'application/json' }) })
  return `${method} ${path} HTTP/1.1\r\n${lines.map((it) => `${it.join(': ')}\r\n`).join('')}\r\n${text}`
}

describe('a client that leaves before, during or after the opening leaves nothing open', () => {
  const node = createFakeNode()
  const { api, open, hold } = watchApi(node.api)
  let served: Awaited<ReturnType<typeof startServer>>
  const ports = { api: 0, consul: 0 }
  before(async () => {
    ports.api = await freePort()
    ports.consul = await freePort()
    served = await startServer({ ...node, api }, [
      { address: { host: '127.0.0.1', port: ports.api }, right: 'run' },
      { address: { host: '127.0.0.1', port: ports.consul }, right: 'events', isConsul: true },
    ])
  })
  after(() => served[Symbol.asyncDispose]())

  /** After a round trip on a later connection, the server has seen what happened on earlier ones. */
  const roundTrip = async () => assert.equal((await sendRequest(served, '/v1/node')).status, 200)

  /** With `isWaiting`, the server sends nothing before the client leaves. */
  const leave = async (bytes: string, { port = ports.api, isWaiting = false } = {}) => {
    await roundTrip()
    const lasting = new Set(open.keys())
    for (const moment of MOMENTS)
      for (const how of ['destroy', 'resetAndDestroy'] as const) {
        const { reached, release } = hold()
        const socket = connect(port, '127.0.0.1')
        await once(socket, 'connect')
        await new Promise((resolve) => socket.write(bytes, resolve))
        const answered = isWaiting ? roundTrip() : once(socket, 'data')
        if (moment === 'after') release()
        if (moment !== 'before')
          await Promise.race([answered, ...(moment === 'during' ? [reached] : [])])
        socket[how]()
        await roundTrip()
        release()
        await roundTrip()
        await eventually(
          () => {
            const left = [...open].flatMap(([it, name]) => (lasting.has(it) ? [] : name))
            assert.deepEqual(left, [], `${how} ${moment} the opening`)
          },
          { every: 5 },
        )
      }
    assert.deepEqual(
      served.log.lines.filter(({ level }) => level === 'error'),
      [],
    )
  }

  test('of any route of the API', async () => {
    const { paths } = JSON.parse((await sendRequest(served, '/v1/openapi.json')).text)
    const cases: typeof CASES = { ...CASES, get_stream: [{ path: '/v1/stream' }] }
    type Operation = { operationId: string; parameters?: { name: string }[] }
    for (const operations of Object.values<Record<string, Operation>>(paths))
      for (const [method, { operationId, parameters }] of Object.entries(operations)) {
        const samples = cases[operationId] ?? assert.fail(`${operationId} has no sample request`)
        for (const { path, request } of samples)
          await leave(toBytes(method.toUpperCase(), path, request))
        if (!parameters?.some(({ name }) => name === 'watch')) continue
        const { path } = samples[0]!
        const { index } = JSON.parse((await sendRequest(served, path)).text)
        const watch = `${path}${path.includes('?') ? '&' : '?'}watch=${index}&wait=5m`
        await leave(toBytes('GET', watch), { isWaiting: true })
      }
  })

  test('of a stream from another node', () => leave(toBytes('GET', '/v1/nodes/web-2/logs?follow')))

  test('of a tunnel to an engine', () => leave(toBytes('CONNECT', 'h1')))

  test("of any blocking query of Consul's API", async () => {
    const port = ports.consul
    for (const route of [...Object.keys(BLOCKING_ROUTES), 'kv/']) {
      const path = `/v1/${route}${route.endsWith('/') ? 'web' : ''}`
      const { headers } = await sendRequest({ port }, path)
      const query = `index=${headers['x-consul-index']}&wait=5m`
      await leave(toBytes('GET', `${path}?${query}`), { port, isWaiting: true })
    }
  })
})

test('no code of a node uses the `pipeline` that takes a callback, since it throws if a stream has closed', () => {
  const files = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
  const usesPipeline = (file: string): boolean =>
    /\bpipeline\b[^}]*} from 'node:stream'/.test(readFileSync(join(ROOT, 'src', file), 'utf8'))
  assert.deepEqual(
    files.filter((file) => /^(?!operations|cli).*\.ts$/.test(file)).filter(usesPipeline),
    [],
  )
})
