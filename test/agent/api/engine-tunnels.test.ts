import assert from 'node:assert/strict'
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { connect } from 'node:net'
import { PassThrough } from 'node:stream'
import { describe, test } from 'node:test'
import { deferred } from '../../../src/lib/async.ts'
import { sendRequest } from '../../api/server/http-request.ts'
import { PATIENCE_MS, untilEqual } from '../../support/eventually.ts'
import { EXEC_ID, OTHER, SELF, startTunnels } from './fake-tunnels.ts'

const OWN_CHILDREN = `children:${SELF}`
const START = `/exec/${EXEC_ID}/start`

const openChildren = async (...[t, api]: Parameters<typeof startTunnels>) => {
  const node = await startTunnels(t, api)
  await node.opens(OWN_CHILDREN)
  const exec = (container: string, body: object = { Cmd: ['id'] }) =>
    sendRequest(node, `/v1.41/containers/${container}/exec`, { method: 'POST', body })

  /** Sends the head of an upgrade and `body`. `output` resolves when the connection has closed. */
  const upgrade = async (url: string, length: number, body: string) => {
    const socket = connect(node.socketPath)
    t.after(() => socket.destroy())
    const chunks: Buffer[] = []
    socket.on('data', (chunk) => chunks.push(chunk))
    const closed = once(socket, 'close', { signal: AbortSignal.timeout(PATIENCE_MS) })
    const headers = `Host: engine\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: ${length}`
    socket.write(`POST ${url} HTTP/1.1\r\n${headers}\r\n\r\n${body}`)
    // After a round trip on a later connection, the server has read this much.
    await sendRequest(node, '/info')
    return { socket, output: closed.then(() => chunks.join('')) }
  }
  return { ...node, exec, upgrade }
}

describe('a tunnel', () => {
  test('to the children is refused with SERFNODE_API=read or off, and without an engine', async (t) => {
    const opened: string[] = []
    for (const api of ['off', 'read', 'events', 'control'] as const)
      if (await (await startTunnels(t, api)).opens(OWN_CHILDREN)) opened.push(api)
    assert.deepEqual(opened, ['events', 'control'])
    const { opens } = await startTunnels(t, 'control', { engine: undefined })
    assert.equal(await opens(OWN_CHILDREN), false)
  })

  test('is forwarded only for a caller that may be, and only to a known member', async (t) => {
    const { opens, forwarded } = await startTunnels(t)
    for (const target of [`children:${OTHER}`, 'h2'])
      assert.deepEqual([await opens(target, false), await opens(target, true)], [false, true])
    for (const target of ['children:nobody', 'h9', SELF])
      assert.equal(await opens(target, true), false)
    assert.deepEqual(forwarded, [`${OTHER} children:${OTHER}`, `${OTHER} h2`])
  })

  test('on a host keeps the restriction of its caller', async (t) => {
    const engine = t.mock.fn(async () => new PassThrough())
    const { opens } = await startTunnels(t, 'events', { projects: { engine } as never })
    await opens('h2', false)
    assert.deepEqual(engine.mock.calls[0]?.arguments, ['h2', false])
  })
})

describe('another node', () => {
  test('runs commands only in the children of this one', async (t) => {
    const { exec, received, socketPath } = await openChildren(t, 'control')
    for (const container of ['foreign', 'helper', 'node', 'missing']) {
      const { status, text } = await exec(container)
      assert.equal(status, 403, container)
      assert.match(text, /only run commands in the children/)
    }
    assert.equal((await exec('app')).status, 200)
    assert.deepEqual(received, ['/v1.41/containers/app-id/exec {"Cmd":["id"]}'])
    assert.equal(statSync(socketPath).mode & 0o777, 0o600)
  })

  test('needs SERFNODE_API=control for a child with a way to its machine', async (t) => {
    const [events, control] = [await openChildren(t, 'events'), await openChildren(t, 'control')]
    assert.match((await events.exec('privileged')).text, /is privileged.*SERFNODE_API=control/)
    assert.deepEqual(events.received, [])
    assert.equal((await events.exec('app')).status, 200)
    assert.equal((await control.exec('privileged')).status, 200)
  })

  test('gets no privileges, however it spells them', async (t) => {
    const { exec, received } = await openChildren(t, 'control')
    assert.equal((await exec('app', { Privileged: true })).status, 403)
    await exec('app', { User: '7', privileged: true })
    assert.deepEqual(received, ['/v1.41/containers/app-id/exec {"User":"7"}'])
  })

  test('reaches only the calls of an exec', async (t) => {
    const node = await openChildren(t)
    const allowed = [
      '/_ping',
      START,
      `/v1.41/exec/${EXEC_ID}/json`,
      `/exec/${EXEC_ID}/resize?h=1&w=2`,
    ]
    const refused = [
      '/containers/create',
      '/containers/app/json',
      '/containers/app/exec/../kill',
      '/containers/create?name=/_ping',
      '/_ping/../info',
      `${START}/../../../info`,
      '/exec/eeee/start',
    ]
    for (const url of [...refused, ...allowed]) {
      const { status } = await sendRequest(node, url, { method: 'POST', body: {} })
      assert.equal(status, allowed.includes(url) ? 200 : 403, url)
    }
    assert.deepEqual(
      node.received,
      allowed.map((url) => `${url} {}`),
    )
  })

  test('gets a raw stream only from an exec that the engine has started', async (t) => {
    const { upgrade, received } = await openChildren(t)
    const unknown = `/exec/${'0'.repeat(64)}/start`
    for (const url of ['/containers/app/attach', '/session', unknown])
      assert.equal(await (await upgrade(url, 2, '{}')).output, '')
    const { socket, output } = await upgrade(START, 0, '')
    socket.end('input')
    assert.match(await output, /^HTTP\/1.1 101 .*\r\n\r\ninput$/s)
    assert.deepEqual(received, [unknown, START])
  })

  test('may send the body that starts an exec in parts, up to 256 KiB', async (t) => {
    const { upgrade } = await openChildren(t)
    for (const length of [2, 256 * 1024]) {
      const { socket, output } = await upgrade(START, length, '{')
      socket.end(`${'}'.padStart(length - 1)}input`)
      assert.match(await output, /^HTTP\/1.1 101 .*\{ *\}input$/s)
    }
  })

  test('may leave before, while or after the engine answers, and no connection stays open', async (t) => {
    const node = await openChildren(t)
    for (const headers of ['', 'Connection: Upgrade\r\nUpgrade: tcp\r\n'])
      for (const moment of ['before', 'while', 'after']) {
        const [asked, released] = [deferred(), deferred()]
        node.hooks.beforeAnswer = () => {
          asked.resolve()
          return released.promise
        }
        const socket = connect(node.socketPath)
        const head = `POST ${START} HTTP/1.1\r\nHost: engine\r\n${headers}Content-Length: 2\r\n\r\n`
        await new Promise((resolve) =>
          socket.write(moment === 'before' ? head : `${head}{}`, resolve),
        )
        if (moment !== 'before') await asked.promise
        if (moment === 'after') await Promise.all([released.resolve(), once(socket, 'data')])
        socket.destroy()
        await sendRequest(node, '/info')
        released.resolve()
        await untilEqual(node.countConnections, 0)
      }
  })

  test('is disconnected if that body is too large, cut short or late', async (t) => {
    const { upgrade, received } = await openChildren(t)
    t.mock.timers.enable({ apis: ['setTimeout'] })
    assert.equal(await (await upgrade(START, 256 * 1024 + 1, '')).output, '')
    const short = await upgrade(START, 2, '{')
    short.socket.end()
    await short.output
    const late = await upgrade(START, 2, '{')
    t.mock.timers.tick(15_000)
    assert.deepEqual([await short.output, await late.output, received], ['', '', []])
  })
})
