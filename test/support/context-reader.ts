import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'

const VERSION = { Version: '28.0.0', ApiVersion: '1.48', Arch: 'amd64', Os: 'linux' }
const DEBIAN = { Id: 'sha256:0', RepoTags: [], Config: { Labels: {} }, RootFS: { Layers: [] } }

const listEntries = async (request: IncomingMessage): Promise<string[]> => {
  await once(request, 'readable')
  const start: Buffer = request.read()
  request.unshift(start)
  const isGzip = start[0] === 0x1f
  const names: string[] = []
  for await (const entry of (isGzip ? request.pipe(createGunzip()) : request).pipe(extract())) {
    names.push(entry.header.name)
    entry.resume()
  }
  return names
}

/**
 * Takes the place of an engine that has only Debian's image. It builds nothing, but lists the files
 * of each context. So a test sees all that the command does for a build, without minutes of Docker.
 */
export const startContextReader = async (socketPath: string) => {
  const server = createServer(async (request, response) => {
    const answer = (status: number, body: unknown) =>
      response.writeHead(status, { 'api-version': VERSION.ApiVersion }).end(JSON.stringify(body))
    const path = request.url ?? ''
    if (/\/(_ping|version)$/.test(path)) answer(200, VERSION)
    else if (path.includes('/images/debian')) answer(200, DEBIAN)
    else if (!path.includes('/build?')) answer(404, { message: 'not found' })
    else {
      contexts.push(await listEntries(request))
      answer(500, { message: 'the context has arrived' })
    }
  })
  const contexts: string[][] = []
  await once(server.listen(socketPath), 'listening')
  return { contexts, close: () => server.close().closeAllConnections() }
}
