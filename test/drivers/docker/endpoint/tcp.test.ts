import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { connectDocker } from '../../../../src/drivers/docker/client.ts'
import { tcpEndpoint } from '../../../../src/drivers/docker/endpoint/tcp.ts'
import { eventually } from '../../../support/eventually.ts'

const folder = mkdtempSync(join(tmpdir(), 'sntest-tls-'))
const [key, cert] = [join(folder, 'key.pem'), join(folder, 'cert.pem')]
after(() => rmSync(folder, { recursive: true }))

const OPENSSL_ARGS = [
  'req',
  '-x509',
  '-newkey',
  'ec',
  '-pkeyopt',
  'ec_paramgen_curve:prime256v1',
  '-nodes',
  '-subj',
  '/CN=engine',
  '-addext',
  'subjectAltName=IP:127.0.0.1',
]

test('a TLS connection is closed after its call', async () => {
  execFileSync('openssl', [...OPENSSL_ARGS, '-keyout', key, '-out', cert], { stdio: 'ignore' })
  const open = new Set<object>()
  const files = { key: readFileSync(key), cert: readFileSync(cert) }
  // Like a real engine, keep connections open as long as the client does.
  const server = createServer({ ...files, keepAliveTimeout: 0 }, (_, response) => {
    response.setHeader('Api-Version', '1.41').end('{}')
  })
  server.on('secureConnection', (socket) => {
    open.add(socket)
    socket.on('close', () => open.delete(socket))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    const { port } = server.address() as AddressInfo
    const tls = { ca: cert, verify: true }
    const endpoint = await tcpEndpoint({ type: 'tcp', host: '127.0.0.1', port, tls })
    await connectDocker({ endpoint }).ping()
    await eventually(() => assert.equal(open.size, 0))
  } finally {
    server.closeAllConnections()
    server.close()
  }
})
