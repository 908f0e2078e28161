import { eventually } from '../eventually.ts'
import { IMAGE } from '../images.ts'
import type { LabHost } from './host.ts'

export const ECHO_PORT = 7007

/** Gives back what it gets, over TCP and UDP. */
const ECHO = `
  const port = ${ECHO_PORT}
  require('net').createServer((s) => s.on('error', () => {}).pipe(s)).listen(port)
  const udp = require('dgram').createSocket('udp4').bind(port)
  udp.on('message', (text, from) => udp.send(text, from.port, from.address))`

/** Says how much of it came back: one byte every 10 ms over one connection that stays open. */
const TALK = `
  const [host, port] = process.argv.slice(1)
  require('fs').writeFileSync('/run/talk.pid', '' + process.pid)
  let heard = 0, end = ''
  const socket = require('net').connect(port, host)
  socket.on('data', (bytes) => { heard += bytes.length })
  socket.on('end', () => { end = 'end' }).on('error', ({ code }) => { end = code })
  setInterval(() => socket.write('.'), 10)
  setInterval(() => require('fs').writeFileSync('/run/talk', heard + ' ' + end), 50)`

const COUNT = `
  const [host, port, count] = process.argv.slice(1)
  const udp = require('dgram').createSocket('udp4')
  let heard = 0, sent = 0
  udp.on('message', () => { heard += 1 })
  const timer = setInterval(() => {
    for (let at = 0; at < 20 && sent < count; at += 1, sent += 1) udp.send('x', port, host)
    if (sent < count) return
    clearInterval(timer)
    setTimeout(() => { console.log(heard); process.exit() }, 300)
  }, 5)`

/** A container of this name that echoes, at a published port of its host. */
export const startEcho = async (host: LabHost, name: string): Promise<void> => {
  const ports = ['tcp', 'udp'].flatMap((kind) => ['-p', `${ECHO_PORT}:${ECHO_PORT}/${kind}`])
  const args = ['--name', name, '--restart', 'always', '--init', ...ports, '--entrypoint', 'node']
  await host.docker('run', '-d', ...args, '--label', 'io.serfnode.helper=test', IMAGE, '-e', ECHO)
}

const CONNECT_MS = 700

/** Whether a new connection to the echo at `address` comes about: from the host, or a container. */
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

/** Datagrams that come back, of `count`. */
export const countEchoes = async (
  from: LabHost,
  address: string,
  count: number,
): Promise<number> => {
  const line = [process.execPath, '-e', COUNT, address, `${ECHO_PORT}`, `${count}`]
  return Number(await from.exec(line))
}

export const stopStream = async (from: LabHost): Promise<void> => {
  const script = 'if [ -e /run/talk.pid ]; then kill "$(cat /run/talk.pid)"; rm /run/talk*; fi'
  await from.exec(['sh', '-c', script])
}

/** Talks over one connection until it is stopped or the host is off. */
export const startStream = async (from: LabHost, address: string): Promise<void> => {
  await stopStream(from)
  const script = 'setsid "$@" </dev/null >/dev/null 2>&1 &'
  const line = [process.execPath, '-e', TALK, address, `${ECHO_PORT}`]
  await from.exec(['sh', '-c', script, 'sh', ...line])
}

/** What the talk heard until now, and how its connection ended, if it did. */
export const streamStatus = async (from: LabHost): Promise<{ heard: number; end: string }> => {
  const [heard, end = ''] = (await from.exec(['cat', '/run/talk'])).split(' ')
  return { heard: Number(heard), end }
}

const WINDOW_MS = 300

/** Waits until the talk is heard, or until it is not any more. */
export const untilStream = async (from: LabHost, wanted: 'flowing' | 'stalled'): Promise<void> => {
  let before = { heard: -1, at: 0 }
  await eventually(async () => {
    const { heard } = await streamStatus(from)
    const at = performance.now()
    if (before.heard >= 0 && wanted === 'flowing' && heard > before.heard) return
    if (heard !== before.heard) before = { heard, at }
    if (wanted === 'stalled' && at - before.at > WINDOW_MS) return
    throw new Error(`the talk of ${from.name}: ${heard} bytes came back, wanted ${wanted}`)
  })
}
