import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { listenForFallbacks } from '../../../src/network/tunnel/fallback-connection.ts'
import { answerProbes } from '../../../src/network/tunnel/path-probe.ts'
import { untilEqual } from '../../support/eventually.ts'
import { LOOPBACK, untilTestEnds } from './fixtures.ts'

test('a probe gets no answer if it is cut short, or comes from port 0', async (t) => {
  const bind = t.mock.method(UdpSocket.prototype, 'bind')
  await answerProbes({ hostId: 'h2', address: LOOPBACK, port: 0 }, untilTestEnds(t))
  const socket = bind.mock.calls[0]?.this as UdpSocket
  const send = t.mock.method(socket, 'send', () => {})
  const probe = Buffer.concat([Buffer.from('SNp?'), createHash('sha256').update('h2').digest()], 22)
  socket.emit('message', probe.subarray(0, -1), { address: LOOPBACK, port: 1 })
  socket.emit('message', probe, { address: LOOPBACK, port: 0 })
  assert.equal(send.mock.callCount(), 0)
  socket.emit('message', probe, { address: LOOPBACK, port: 1 })
  assert.equal(send.mock.callCount(), 1)
})

test('the TCP fallback accepts only a complete line of up to 256 bytes', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'fallback-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'sock')
  const accepted: string[] = []
  const accept = async (from: string) => {
    accepted.push(from)
    return new PassThrough()
  }
  t.mock.timers.enable({ apis: ['setTimeout'] })
  await listenForFallbacks({ path, uid: -1, hostId: 'h2', accept }, untilTestEnds(t))
  const longest = 'h'.repeat(252)
  for (const line of ['h1 h23', `${longest}h h2\n`, `${longest} h2\n`])
    await once(connect(path).end(line).resume(), 'close')
  assert.deepEqual(accepted, [longest])
})

test('a caller that leaves while its fallback is opened leaves none open', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'fallback-'))
  t.after(() => rm(folder, { recursive: true }))
  const [path, stream] = [join(folder, 'sock'), new PassThrough()]
  const accept = async () => {
    caller.destroy()
    // Once a later caller is refused, the server has seen the first one leave.
    await once(connect(path).end('h1 h3\n').resume(), 'close')
    return stream
  }
  await listenForFallbacks({ path, uid: -1, hostId: 'h2', accept }, untilTestEnds(t))
  const caller = connect(path)
  caller.write('h1 h2\n')
  await untilEqual(() => stream.destroyed, true)
})
