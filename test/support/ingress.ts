// An app behind routes, and a client that visits it from a host of the lab.
import assert from 'node:assert/strict'
import { eventually } from './eventually.ts'
import { IMAGE } from './images.ts'
import type { LabHost } from './lab/host.ts'
import type { Lab } from './lab/lab.ts'
import { joinHosts, run, up } from './lab/shop.ts'

export const PROXY_CONTAINER = 'serfnode-ingress-proxy-1'
export const APP_PORT = 3000
/** On a host: the roots that `visit` trusts. */
export const ROOT_FILE = '/srv/ingress-root.pem'

/** What the app answers. `bytes` is the size of the request's body. */
export type Echo = {
  method: string
  path: string
  headers: Record<string, string>
  bytes: number
  version: string
  hostname: string
}

/** Its WebSocket, on any path, returns messages of up to 125 bytes. */
const APP = `
process.on('SIGTERM', () => process.exit(0))
const { VERSION: version, HOSTNAME: hostname } = process.env
require('http').createServer({ maxHeaderSize: 65536 }, (request, response) => {
  const { method, url: path, headers } = request
  let bytes = 0
  request.on('data', (part) => { bytes += part.length }).on('end', () =>
    response.setHeader('content-type', 'text/plain').end(JSON.stringify({ method, path, headers, bytes, version, hostname })))
}).on('upgrade', ({ headers }, socket) => {
  const accept = require('crypto').createHash('sha1').update(headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11').digest('base64')
  socket.write(['HTTP/1.1 101 Switching Protocols', 'Upgrade: websocket', 'Connection: Upgrade', 'Sec-WebSocket-Accept: ' + accept, '', ''].join('\\r\\n'))
  let rest = Buffer.alloc(0)
  socket.on('error', () => {}).on('end', () => socket.end()).on('data', (part) => {
    rest = Buffer.concat([rest, part])
    for (let size; rest.length >= 6 + (size = rest[1] & 127); rest = rest.subarray(6 + size)) {
      const payload = rest.subarray(6, 6 + size).map((byte, at) => byte ^ rest[2 + at % 4])
      socket.write(Buffer.from([rest[0] === 0x89 ? 0x8a : rest[0], size, ...payload]))
      if (rest[0] === 0x88) socket.end()
    }
  })
}).listen(${APP_PORT})`

/** A Compose service that answers with an `Echo`, and exits at once on SIGTERM. */
export const echoing = (version: string, ingress?: unknown) => ({
  image: IMAGE,
  entrypoint: ['node', '-e', APP],
  environment: { VERSION: version },
  expose: [String(APP_PORT)],
  tmpfs: ['/serfnode'],
  ...(ingress !== undefined && { 'x-serfnode': { ingress } }),
})

/** Deploys a Compose file as `shop` on the lab's first host, and joins the others. */
export const deployOnAll = async (
  { hosts: [first, ...others] }: Pick<Lab, 'hosts'>,
  file: object,
): Promise<void> => {
  assert.ok(first)
  await up(first, file)
  if (others.length > 0) await joinHosts(first, others)
}

/** Makes `visit` on these hosts trust the local authority, which `member` is asked for. */
export const trustLocalRoot = async (
  member: LabHost,
  visitors: readonly LabHost[],
): Promise<string> => {
  const root = `${await eventually(() => run(member, 'ingress', 'root'))}\n`
  await Promise.all(visitors.map((host) => host.write(ROOT_FILE, root)))
  return root
}

/** `at` is the address that the name stands for. `flags` are curl's. */
export type Visit = { from: LabHost; at: string; flags?: readonly string[] }

/** Rejects without an answer, or if the chain does not lead to `ROOT_FILE`. */
export const visit = async (
  url: string,
  { from, at, flags = [] }: Visit,
): Promise<{ status: number; body: string }> => {
  const trust = url.startsWith('https:') ? ['--cacert', ROOT_FILE] : []
  const route = ['--noproxy', '*', '--connect-to', `::${at}:`]
  const options = ['-sS', '-m', '30', '-w', '%{http_code}', ...route, ...trust, ...flags]
  const output = await from.exec(['curl', ...options, url])
  return { status: Number(output.slice(-3)), body: output.slice(0, -3) }
}

/** Like `visit`, and asserts that the app has answered. */
export const fetchEcho = async (url: string, options: Visit): Promise<Echo> => {
  const { status, body } = await visit(url, options)
  assert.equal(status, 200, `${url} at ${options.at}: ${status} ${body}`)
  return JSON.parse(body)
}

export const untilServed = (url: string, options: Visit): Promise<Echo> =>
  eventually(() => fetchEcho(url, options), { every: 250 })
