import { eventually } from '../eventually.ts'
import { IMAGE } from '../images.ts'
import type { LabHost } from './host.ts'

const ECHO_PORT = 7007

/** An echo server for TCP and UDP. */
const ECHO = `
  const port = ${ECHO_PORT}
  require('net').createServer((s) => s.on('error', () => {}).pipe(s)).listen(port)
  const udp = require('dgram').createSocket('udp4').bind(port)
  udp.on('message', (text, from) => udp.send(text, from.port, from.address))`

/** Sends one byte every 10 ms over one connection, and records how many came back. */
const STREAM = `
  const [host, port] = process.argv.slice(1)
  require('fs').writeFileSync('/run/stream.pid', '' + process.pid)
  let echoed = 0, end = ''
  const socket = require('net').connect(port, host)
  socket.on('data', (bytes) => { echoed += bytes.length })
  socket.on('end', () => { end = 'end' }).on('error', ({ code }) => { end = code })
  setInterval(() => socket.write('.'), 10)
  setInterval(() => require('fs').writeFileSync('/run/stream', echoed + ' ' + end), 50)`

const COUNT = `
  const [host, port, count] = process.argv.slice(1)
  const udp = require('dgram').createSocket('udp4')
  let echoed = 0, sent = 0
  udp.on('message', () => { echoed += 1 })
  const timer = setInterval(() => {
    for (let at = 0; at < 20 && sent < count; at += 1, sent += 1) udp.send('x', port, host)
    if (sent < count) return
    clearInterval(timer)
    setTimeout(() => { console.log(echoed); process.exit() }, 300)
  }, 5)`

/** Starts an echo container on a published port of the host. */
export const startEcho = async (host: LabHost, name: string): Promise<void> => {
  const ports = ['tcp', 'udp'].flatMap((kind) => ['-p', `${ECHO_PORT}:${ECHO_PORT}/${kind}`])
  const args = ['--name', name, '--restart', 'always', '--init', ...ports, '--entrypoint', 'node']
  await host.docker('run', '-d', ...args, '--label', 'io.serfnode.helper=test', IMAGE, '-e', ECHO)
}

const CONNECT_MS = 700

/** Whether a new connection to the echo server at `address` succeeds, from the host or from a container. */
export const reaches = async (
  from: LabHost,
  address: string,
  container?: string,
): Promise<boolean> => {
  const line = ['bash', '-c', `exec 3<>/dev/tcp/${address}/${ECHO_PORT}`]
  const inContainer = ['docker', 'exec', container ?? '', 'timeout', `${CONNECT_MS / 1000}`]
  const full = container === undefined ? line : [...inContainer, ...line]
  const timeoutMs = container === undefined ? CONNECT_MS : CONNECT_MS * 5
  return (await from.tryExec(full, { timeoutMs })).code === 0
}

/** Sends `count` datagrams and returns how many came back. */
export const countEchoes = async (
  from: LabHost,
  address: string,
  count: number,
): Promise<number> => {
  const line = [process.execPath, '-e', COUNT, address, `${ECHO_PORT}`, `${count}`]
  return Number(await from.exec(line))
}

export const stopStream = async (from: LabHost): Promise<void> => {
  const script =
    'if [ -e /run/stream.pid ]; then kill "$(cat /run/stream.pid)"; rm /run/stream*; fi'
  await from.exec(['sh', '-c', script])
}

/** Streams bytes over one connection until `stopStream`, or until the host is off. */
export const startStream = async (from: LabHost, address: string): Promise<void> => {
  await stopStream(from)
  const script = 'setsid "$@" </dev/null >/dev/null 2>&1 &'
  const line = [process.execPath, '-e', STREAM, address, `${ECHO_PORT}`]
  await from.exec(['sh', '-c', script, 'sh', ...line])
}

/** The bytes echoed so far, and how the connection ended, if it did. */
export const streamStatus = async (from: LabHost): Promise<{ echoed: number; end: string }> => {
  const [echoed, end = ''] = (await from.exec(['cat', '/run/stream'])).split(' ')
  return { echoed: Number(echoed), end }
}

const WINDOW_MS = 300

/** Waits until bytes are coming back, or until they have stopped. */
export const untilStream = async (
  from: LabHost,
  expected: 'flowing' | 'stalled',
): Promise<void> => {
  let before = { echoed: -1, at: 0 }
  await eventually(async () => {
    const { echoed } = await streamStatus(from)
    const at = performance.now()
    if (before.echoed >= 0 && expected === 'flowing' && echoed > before.echoed) return
    if (echoed !== before.echoed) before = { echoed, at }
    if (expected === 'stalled' && at - before.at > WINDOW_MS) return
    throw new Error(
      `the stream of ${from.name}: ${echoed} bytes came back, expected it to be ${expected}`,
    )
  })
}
