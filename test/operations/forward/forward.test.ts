// Real sockets and the real bridge program, with a process of this machine in place of the helper.
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import { parsePortPair } from '../../../src/cli/commands/app/forward.ts'
import { WINDOW_BYTES } from '../../../src/connect/bridge/frames.ts'
import { portBridgeCommand } from '../../../src/connect/bridge/program.ts'
import { describeError } from '../../../src/lib/errors.ts'
import { forwardPort, servePort } from '../../../src/operations/forward/forward-port.ts'
import {
  createServiceDialer,
  type DialTarget,
} from '../../../src/operations/forward/service-dialer.ts'

/** Stands for the container's address on its network. */
const OWN_ADDRESS = '127.0.0.2'

const startReplica = async (
  t: TestContext,
  serve: (socket: Socket) => unknown,
  host = OWN_ADDRESS,
) => {
  const server = createServer({ allowHalfOpen: true }, (socket) =>
    serve(socket.on('error', () => {})),
  )
  await once(server.listen(0, host), 'listening')
  const { port } = server.address() as AddressInfo
  const helpers: ChildProcess[] = []
  t.after(() => {
    server.close()
    for (const helper of helpers) helper.kill()
  })
  const bridge: DialTarget['bridge'] = async function* (stdin) {
    const [program, ...args] = portBridgeCommand(port, [OWN_ADDRESS])
    const helper = spawn(program!, args)
    helpers.push(helper)
    stdin.pipe(helper.stdin).on('error', () => {})
    yield* helper.stdout
    throw new Error('the helper has ended')
  }
  return { name: 'db', bridge, server, port, helpers }
}

const forwardTo = async (t: TestContext, targets: DialTarget[]) => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const { signal } = stop
  const errors: string[] = []
  const dial = createServiceDialer({ findTargets: async () => targets, signal })
  const port = await servePort({
    port: 0,
    dial,
    onError: (error) => errors.push(describeError(error)),
    signal,
  })
  return { open: (host = '127.0.0.1') => connect(port, host), errors }
}

describe('forward', { skip: process.platform !== 'linux' }, () => {
  test('carries much data both ways, and an answer that follows the end of the request', async (t) => {
    const { open, errors } = await forwardTo(t, [
      await startReplica(t, (socket) => socket.pipe(socket)),
    ])
    const data = randomBytes(5 * WINDOW_BYTES)
    assert.ok(data.equals(await buffer(open().end(data))))
    assert.deepEqual(errors, [])
  })

  test('serves many connections with one helper, also to a port on the loopback', async (t) => {
    const replica = await startReplica(t, (socket) => socket.end('hello'), '127.0.0.1')
    const { open, errors } = await forwardTo(t, [replica])
    const answers = await Promise.all(Array.from({ length: 50 }, () => text(open())))
    assert.deepEqual(
      [new Set(answers), replica.helpers.length, errors],
      [new Set(['hello']), 1, []],
    )
  })

  test('goes to another replica when its own stops listening', async (t) => {
    const old = await startReplica(t, (socket) => socket.end('old'))
    const { open } = await forwardTo(t, [old, await startReplica(t, (socket) => socket.end('new'))])
    assert.equal(await text(open()), 'old')
    old.server.close()
    assert.equal(await text(open()), 'new')
  })

  test('resets a connection that breaks, and serves the next one', async (t) => {
    const replica = await startReplica(t, (socket) => socket.pipe(socket).write('half'))
    const { open, errors } = await forwardTo(t, [replica])
    const client = open()
    await once(client, 'data')
    replica.helpers[0]!.kill()
    await assert.rejects(text(client), { code: 'ECONNRESET' })
    assert.deepEqual(errors, ['the helper has ended'])
    assert.equal(await text(open().end()), 'half')
  })

  test('says why the service takes no connection', async (t) => {
    const replica = await startReplica(t, () => {})
    replica.server.close()
    const { open, errors } = await forwardTo(t, [replica])
    await assert.rejects(text(open()), { code: 'ECONNRESET' })
    assert.deepEqual(errors, ['connect to db: Connection refused'])
  })

  test('closes a connection beyond the 500th, and says so', async (t) => {
    const replica = await startReplica(t, (socket) => socket.write('hello'))
    const { open, errors } = await forwardTo(t, [replica])
    for (let count = 0; count < 500; count++)
      await once(
        open().on('error', () => {}),
        'data',
      )
    const refused = open()
    await Promise.race([once(refused, 'data'), once(refused, 'close')])
    assert.deepEqual(errors, ['refused a connection: 500 are open already'])
  })

  test('listens on no other address than 127.0.0.1', async (t) => {
    const { open } = await forwardTo(t, [])
    await assert.rejects(text(open('127.0.0.3')), { code: 'ECONNREFUSED' })
  })

  test('refuses a local port that is taken, where a client would reach the wrong database', async (t) => {
    const { port } = await startReplica(t, () => {}, '127.0.0.1')
    const ports = { local: port, remote: 5432 }
    await assert.rejects(
      forwardPort({ service: 'db', ports }, { signal: t.signal } as never),
      /another program uses it/,
    )
  })

  test('takes PORT or LOCAL:PORT, and no address or other protocol', () => {
    assert.deepEqual(['5432', '0:80/tcp'].map(parsePortPair), [
      { local: 5432, remote: 5432 },
      { local: 0, remote: 80 },
    ])
    for (const wrong of ['0', '70000:80', '53/udp', '0.0.0.0:80:80', 'http'])
      assert.throws(() => parsePortPair(wrong), /expected a TCP port/)
  })
})
