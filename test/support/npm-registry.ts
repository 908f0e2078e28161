import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'

type Publication = { _attachments: Record<string, { data: string }> }

/** An npm registry on loopback. It serves the last publication of each package, and asks no other. */
export const startNpmRegistry = async () => {
  const documents = new Map<string, Buffer>()
  const requests: string[] = []
  const server = createServer(async (request, response) => {
    const path = request.url ?? ''
    requests.push(path)
    if (request.method === 'PUT') {
      const { _attachments, ...packument } = (await json(request)) as Publication
      documents.set(path, Buffer.from(JSON.stringify(packument)))
      for (const [file, { data }] of Object.entries(_attachments))
        documents.set(`${path}/-/${file}`, Buffer.from(data, 'base64'))
      return response.end('{}')
    }
    response.writeHead(documents.has(path) ? 200 : 404).end(documents.get(path) ?? '{}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    address,
    url: `http://${address}/`,
    /** The path of every request so far. */
    requests,
    close: () => server.close().closeAllConnections(),
  }
}
