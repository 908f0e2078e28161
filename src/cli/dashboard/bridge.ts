import { connect } from 'node:http2'
import type { NodeLink } from '../../dashboard/link.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { execSocket } from '../../drivers/docker/exec-socket.ts'

/**
 * Runs in the node, and hands HTTP/2 on its standard input to the control socket. So one process carries all
 * requests. It is sent along, because nodes of earlier versions do not have it.
 */
const BRIDGE = `
process.title = 'serfnode open'
const { Duplex, pipeline } = require('stream')
const silence = setTimeout(process.exit, 150000)
const server = require('http2').createServer((asked, answer) => {
  silence.refresh()
  const { method, url: path, headers: { 'content-type': type } } = asked
  const headers = type ? { 'content-type': type } : {}
  const call = require('http').request({ socketPath: '/run/serfnode/control.sock', agent: false, method, path, headers })
  call.on('response', (given) => pipeline(given, answer.writeHead(given.statusCode), () => {}))
  call.on('error', () => answer.headersSent ? answer.destroy() : answer.writeHead(503).end('{"detail":"its agent does not answer"}'))
  answer.on('close', () => call.destroy())
  type ? asked.pipe(call) : call.end()
})
process.stdin.on('end', process.exit)
server.emit('connection', Duplex.from({ readable: process.stdin, writable: process.stdout }))`

/** The API of the node in a container, with all rights, until `end` aborts. */
export const openBridge = async (
  docker: Docker,
  containerId: string,
  end: AbortSignal,
): Promise<NodeLink> => {
  const socket = await execSocket(docker, containerId, {
    cmd: ['/usr/local/bin/node', '-e', BRIDGE],
    signal: end,
  })
  const session = connect('http://localhost', {
    createConnection: () => socket,
    settings: { initialWindowSize: 1 << 20 },
  })
  // Each request fails with it, too.
  session.on('error', () => {})
  end.addEventListener('abort', () => session.destroy(), { once: true })
  return async (path, { of, method = 'GET', body, signal }) => {
    const headers = {
      ':method': method,
      ':path': `/v1${of ? `/nodes/${encodeURIComponent(of.id)}` : ''}${path}`,
      ...(body && { 'content-type': 'application/json' }),
    }
    const stream = session.request(headers, { endStream: !body, signal })
    if (body) stream.end(JSON.stringify(body))
    return new Promise((resolve, reject) => {
      stream.on('response', (given) => resolve({ status: given[':status'] ?? 0, body: stream }))
      stream.on('error', reject).on('close', () => reject(new Error('the node has ended')))
    })
  }
}
