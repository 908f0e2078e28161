import { connect } from 'node:http2'
import type { Docker } from '../../drivers/docker/client.ts'
import { execSocket } from '../../drivers/docker/exec-socket.ts'
import type { NodeLink } from './node-link.ts'

/**
 * Runs inside the node and forwards HTTP/2 on stdin to the control socket, so that one process
 * carries all requests. The source is sent with the exec because nodes of earlier versions do not
 * have it.
 */
const BRIDGE_SCRIPT = `
process.title = 'serfnode open'
const { Duplex, pipeline } = require('stream')
const idleTimer = setTimeout(process.exit, 150000)
const server = require('http2').createServer((request, response) => {
  idleTimer.refresh()
  const { method, url: path, headers: { 'content-type': type } } = request
  const headers = type ? { 'content-type': type } : {}
  const call = require('http').request({ socketPath: '/run/serfnode/control.sock', agent: false, method, path, headers })
  call.on('response', (upstream) => pipeline(upstream, response.writeHead(upstream.statusCode), () => {}))
  call.on('error', () => response.headersSent ? response.destroy() : response.writeHead(503).end('{"detail":"its agent does not answer"}'))
  response.on('close', () => call.destroy())
  type ? request.pipe(call) : call.end()
})
process.stdin.on('end', process.exit)
server.emit('connection', Duplex.from({ readable: process.stdin, writable: process.stdout }))`

/** Opens a link to the API of the node in a container, with all rights, until `lifetime` aborts. */
export const openBridge = async (
  docker: Docker,
  containerId: string,
  lifetime: AbortSignal,
): Promise<NodeLink> => {
  const socket = await execSocket(docker, containerId, {
    cmd: ['/usr/local/bin/node', '-e', BRIDGE_SCRIPT],
    signal: lifetime,
  })
  const session = connect('http://localhost', {
    createConnection: () => socket,
    settings: { initialWindowSize: 1 << 20 },
  })
  // Each request fails with the same error.
  session.on('error', () => {})
  lifetime.addEventListener('abort', () => session.destroy(), { once: true })
  return async (path, { target, method = 'GET', body, signal }) => {
    const headers = {
      ':method': method,
      ':path': `/v1${target ? `/nodes/${encodeURIComponent(target.id)}` : ''}${path}`,
      ...(body && { 'content-type': 'application/json' }),
    }
    const stream = session.request(headers, { endStream: !body, signal })
    if (body) stream.end(JSON.stringify(body))
    return new Promise((resolve, reject) => {
      stream.on('response', (responseHeaders) =>
        resolve({ status: responseHeaders[':status'] ?? 0, body: stream }),
      )
      stream.on('error', reject).on('close', () => reject(new Error('the node has stopped')))
    })
  }
}
