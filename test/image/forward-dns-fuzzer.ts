// Plays Unbound and the host's name server around `forward-dns`, in a network that has only loopback.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { on, once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { type Answer, decode, encode, TRUNCATED_RESPONSE } from 'dns-packet'
import { ROOT } from '../../scripts/setup/paths.ts'
import { fuzz, type Random } from '../support/fuzz.ts'

const LOOPBACK = '127.0.0.1'
const FORWARDER_PORT = 5300
const HEADER_BYTES = 12
/** Above the 9 s after which the forwarder gives up. */
const REPLY_TIMEOUT_MS = 60_000
const RESEND_MS = 100

const forwarder = spawn(
  join(ROOT, 'image/rootfs/usr/lib/serfnode/router/forward-dns'),
  [LOOPBACK],
  {
    env: { LC_ALL: 'C' },
    stdio: ['ignore', 'inherit', 'inherit'],
  },
)
forwarder.on('exit', (code, signal) => assert.fail(`forward-dns has ended with ${code ?? signal}`))

const toQuery = (id: number, name: string): Buffer =>
  encode({ id, questions: [{ name, type: 'A' }] })

/** Has a CNAME, and the other records whose names the forwarder expands. */
const toAnswer = (id: number, name: string, flags = 0): Buffer => {
  const target = `target.${name}`
  const answers: Answer[] = [
    { name, type: 'CNAME', data: target },
    { name: target, type: 'A', data: '192.0.2.1' },
    { name: target, type: 'MX', data: { exchange: name } },
    { name: target, type: 'SRV', data: { port: 1, target: name } },
  ]
  const authorities: Answer[] = [
    { name, type: 'NS', data: target },
    { name, type: 'SOA', data: { mname: name, rname: name } },
  ]
  return encode({
    id,
    type: 'response',
    flags,
    questions: [{ name, type: 'A' }],
    answers,
    authorities,
  })
}

const damageOnce = (packet: Buffer, { below, pick }: Random): Buffer => {
  const at = below(packet.length)
  const overwrite = (...bytes: number[]) =>
    Buffer.concat([packet.subarray(0, at), Buffer.from(bytes), packet.subarray(at + bytes.length)])
  return pick([
    () => overwrite(below(256)),
    () => overwrite(pick([0, 0x3f, 0x40, 0xc0, 0xff]), pick([0, 0xff])),
    // A compression pointer: to itself, to the question, or anywhere.
    () => overwrite(0xc0, pick([at, HEADER_BYTES, below(256)])),
    () => packet.subarray(0, pick([at, below(HEADER_BYTES + 2)])),
    () =>
      Buffer.concat([
        packet.subarray(0, at),
        Buffer.alloc(below(600), below(256)),
        packet.subarray(at),
      ]),
  ])()
}

const damage = (packet: Buffer, random: Random): Buffer =>
  random.times(2, () => 0).reduce((bytes) => damageOnce(bytes, random), damageOnce(packet, random))

/** What the server sends for `query`. It refuses any other. */
let script: { query: Buffer; datagrams: Buffer[]; stream: Buffer } | undefined

const server = createSocket('udp4').on('message', (query, { port }) => {
  const refusal = Buffer.concat([query.subarray(0, 2), Buffer.from([0x81, 5]), Buffer.alloc(8)])
  for (const packet of script?.query.equals(query) ? script.datagrams : [refusal])
    server.send(packet, port, LOOPBACK)
})
const streamServer = createServer((socket) =>
  socket.on('error', () => {}).once('data', () => socket.end(script?.stream ?? '')),
)
const client = createSocket('udp4')
await Promise.all([
  once(server.bind(53, LOOPBACK), 'listening'),
  once(streamServer.listen(53, LOOPBACK), 'listening'),
])

const send = (packet: Buffer): void => client.send(packet, FORWARDER_PORT, LOOPBACK)

const ask = async (query: Buffer): Promise<Buffer> => {
  const signal = AbortSignal.timeout(REPLY_TIMEOUT_MS)
  send(query)
  for await (const [reply] of on(client, 'message', { signal }))
    if (reply.readUInt16BE(0) === query.readUInt16BE(0)) return reply
  return assert.fail('no reply')
}

const withLength = (packet: Buffer): Buffer =>
  Buffer.concat([Buffer.from([packet.length >> 8, packet.length & 255]), packet])

// The forwarder may not listen yet.
const resend = setInterval(() => send(toQuery(0, 'ready.test')), RESEND_MS)
await ask(toQuery(0, 'ready.test'))
clearInterval(resend)

let lastId = 0
/** Stays below the ids of damaged queries, whose replies may come at any time. */
const nextId = (): number => 1 + (lastId++ % 0x7fff)

await fuzz({ runs: 600, outcomes: ['intact', 'damaged', 'failure'] }, async (random) => {
  const id = nextId()
  // The forwarder keeps some answers, so no name comes twice.
  const name = `${random.below(2 ** 32)}.${random.below(2 ** 32)}.test`
  const query = toQuery(id, name)
  const intact = toAnswer(id, name)
  const damaged = damage(intact, random)
  const victim = random.pick<string>(['query', 'datagram', 'stream'])
  if (victim === 'query') {
    const other = damage(toQuery(0, `other.${name}`), random)
    send(Buffer.from(other).fill(0xff, 0, Math.min(1, other.length)))
  }
  const first = { datagram: [damaged], stream: [toAnswer(id, name, TRUNCATED_RESPONSE)] }[victim]
  const stream = random.pick([withLength(damaged), damage(withLength(intact), random)])
  script = {
    query,
    datagrams: [...(first ?? []), intact],
    stream: victim === 'stream' ? stream : withLength(intact),
  }

  const reply = await ask(query)
  assert.ok(reply.length >= HEADER_BYTES)
  const isForeign = damaged.length < HEADER_BYTES || damaged.readUInt16BE(0) !== id
  if (victim === 'query' || (victim === 'datagram' && isForeign))
    assert.deepEqual(reply, intact, 'a packet that answers no query must not affect one')
  const targetReply = await ask(toQuery(nextId(), `target.${name}`))
  if (!reply.equals(intact)) return (reply.readUInt8(3) & 15) === 2 ? 'failure' : 'damaged'
  assert.deepEqual(decode(targetReply).answers, decode(intact).answers?.slice(1))
  return 'intact'
})
// The namespace ends with this process, and so does the forwarder.
process.exit(0)
