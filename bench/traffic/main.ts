import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'

// `traffic serve PORT` sends, receives or echoes data, as the client's first byte selects.
// `traffic load HOST PORT STREAMS MB REQUESTS` prints a TrafficResult as JSON.
// `traffic hold PORT COUNT HOST...` opens COUNT connections to each host, and prints how many answer.

/** A MB is 10^6 bytes. Each direction is measured separately, summed over all streams. */
export type TrafficResult = {
  downMbPerS: number
  upMbPerS: number
  /** The latency of small sequential requests over one connection. */
  p50Us: number
  p99Us: number
}

const CHUNK = Buffer.alloc(256 * 1024)
const MODES = { down: 'd', up: 'u', echo: 'e' }

const send = async (socket: Socket, bytes: number): Promise<void> => {
  for (let left = bytes; left > 0; left -= CHUNK.length) {
    const chunk = left < CHUNK.length ? CHUNK.subarray(0, left) : CHUNK
    if (!socket.write(chunk)) await once(socket, 'drain')
  }
}

/** The first line holds the mode and a byte count. The rest is the payload. */
const serve = (port: number): void => {
  createServer((socket) => {
    let bytes = 0
    let mode = ''
    let received = 0
    socket.setNoDelay()
    socket.on('error', () => {})
    const receive = (count: number) => {
      received += count
      if (received === bytes) socket.end('.')
    }
    socket.on('data', (data) => {
      let rest = data
      if (mode === '') {
        const end = data.indexOf('\n')
        const line = data.toString('latin1', 0, end)
        mode = line.slice(0, 1)
        bytes = Number(line.slice(1))
        rest = data.subarray(end + 1)
        if (mode === MODES.down) void send(socket, bytes).then(() => socket.end())
      }
      if (rest.length === 0) return
      if (mode === MODES.echo) socket.write(rest)
      else if (mode === MODES.up) receive(rest.length)
    })
  }).listen({ port, backlog: 4_096 })
}

type ServerAddress = { host: string; port: number }

/** Reads into one reused buffer, because allocating would cost more than the transfer. */
const open = async (target: ServerAddress, onBytes: (count: number) => void): Promise<Socket> => {
  const socket = connect({
    ...target,
    noDelay: true,
    onread: {
      buffer: Buffer.alloc(256 * 1024),
      callback: (count) => {
        onBytes(count)
        return true
      },
    },
  })
  await once(socket, 'connect')
  // Otherwise the socket never emits its end.
  socket.resume()
  return socket
}

const transfer = async (
  target: ServerAddress,
  mode: 'down' | 'up',
  streams: number,
  bytes: number,
) => {
  const startedAt = performance.now()
  const bytesPerStream = Math.round(bytes / streams)
  const runStream = async (): Promise<void> => {
    let received = 0
    const socket = await open(target, (count) => {
      received += count
    })
    const ended = once(socket, 'close')
    socket.write(`${MODES[mode]}${bytesPerStream}\n`)
    if (mode === 'up') await send(socket, bytesPerStream)
    await ended
    const expected = mode === 'down' ? bytesPerStream : 1
    if (received !== expected) throw new Error(`${mode}: received ${received} of ${expected} bytes`)
  }
  await Promise.all(Array.from({ length: streams }, runStream))
  return (bytesPerStream * streams) / 1e6 / ((performance.now() - startedAt) / 1000)
}

const REQUEST = Buffer.alloc(100)

const measureLatency = async (target: ServerAddress, requests: number): Promise<number[]> => {
  let received = 0
  let onResponse = () => {}
  const socket = await open(target, (count) => {
    received += count
    if (received === REQUEST.length) onResponse()
  })
  socket.write(`${MODES.echo}0\n`)
  const us: number[] = []
  for (let index = 0; index < requests; index++) {
    received = 0
    const response = new Promise<void>((resolve) => {
      onResponse = resolve
    })
    const startedAt = performance.now()
    socket.write(REQUEST)
    await response
    us.push((performance.now() - startedAt) * 1000)
  }
  socket.destroy()
  return us.sort((a, b) => a - b)
}

const load = async (target: ServerAddress, streams: number, mb: number, requests: number) => {
  // Warm up both ends.
  await transfer(target, 'down', 1, 1e7)
  await measureLatency(target, 200)
  const downMbPerS = await transfer(target, 'down', streams, mb * 1e6)
  const upMbPerS = await transfer(target, 'up', streams, mb * 1e6)
  const us = await measureLatency(target, requests)
  const percentile = (fraction: number) => us[Math.ceil(fraction * us.length) - 1] ?? 0
  const result: TrafficResult = {
    downMbPerS,
    upMbPerS,
    p50Us: percentile(0.5),
    p99Us: percentile(0.99),
  }
  console.log(JSON.stringify(result))
}

const CONCURRENT_CONNECTS = 200
const ECHO_TIMEOUT_MS = 10_000

const echoes = async (socket: Socket, text: string): Promise<boolean> => {
  socket.write(text)
  return once(socket, 'data', { signal: AbortSignal.timeout(ECHO_TIMEOUT_MS) }).then(
    () => true,
    () => false,
  )
}

/** Each host gets a process of its own, because of the limit on open files. */
const hold = async (args: readonly string[]): Promise<void> => {
  const [port = '', count = '', host = '', ...otherHosts] = args
  const target = { host, port: Number(port) }
  const openShare = async (): Promise<Socket[]> => {
    const sockets: Socket[] = []
    while (sockets.length < Number(count) / CONCURRENT_CONNECTS) {
      const socket = connect(target).on('error', () => {})
      if (!(await echoes(socket, `${MODES.echo}0\n.`))) break
      sockets.push(socket)
    }
    return sockets
  }
  const shares = await Promise.all(Array.from({ length: CONCURRENT_CONNECTS }, openShare))
  const next = [process.argv[1]!, 'hold', port, count, ...otherHosts]
  let working = otherHosts.length > 0 ? Number(execFileSync(process.execPath, next)) : 0
  for (const share of shares)
    working += (await Promise.all(share.map((socket) => echoes(socket, '.')))).filter(
      Boolean,
    ).length
  console.log(working)
  process.exit()
}

const [command, ...rest] = process.argv.slice(2)
if (command === 'serve') serve(Number(rest[0]))
if (command === 'hold') void hold(rest)
if (command === 'load') {
  const [host = '', port, streams, mb, requests] = rest
  void load({ host, port: Number(port) }, Number(streams), Number(mb), Number(requests))
}
