import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'

const LOGIN = { username: 'ann', password: 'pass word' }
const MANIFEST = 'application/vnd.docker.distribution.manifest.v2+json'
const sha256Digest = (data: Buffer): string =>
  `sha256:${createHash('sha256').update(data).digest('hex')}`

/** A layer with the file /from, which contains `text`. */
const createLayer = async (text: string): Promise<Buffer> => {
  const tar = pack()
  tar.entry({ name: 'from' }, text)
  tar.finalize()
  const chunks: Buffer[] = []
  for await (const chunk of tar) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks)
}

/**
 * A registry for this machine's engine, with the images `public` and `private`. It issues tokens like
 * Docker Hub, for `private` only with `login`.
 */
export const openRegistry = async () => {
  const tar = await createLayer('the registry')
  const layer = gzipSync(tar)
  const config = Buffer.from(
    JSON.stringify({
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config: {},
      rootfs: { type: 'layers', diff_ids: [sha256Digest(tar)] },
    }),
  )
  const descriptor = (data: Buffer, mediaType: string) => ({
    mediaType: `application/vnd.docker.${mediaType}`,
    size: data.length,
    digest: sha256Digest(data),
  })
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: MANIFEST,
      config: descriptor(config, 'container.image.v1+json'),
      layers: [descriptor(layer, 'image.rootfs.diff.tar.gzip')],
    }),
  )
  const blobs = new Map([manifest, config, layer].map((data) => [sha256Digest(data), data]))
  const basic = `Basic ${Buffer.from(`${LOGIN.username}:${LOGIN.password}`).toString('base64')}`

  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://registry')
    const { authorization, host } = request.headers
    const respond = (
      status: number,
      headers: Record<string, string | number>,
      body: Buffer | string,
    ) => response.writeHead(status, headers).end(request.method === 'HEAD' ? undefined : body)
    if (pathname === '/token') {
      const [, name = ''] = /^repository:(\w+):/.exec(searchParams.get('scope') ?? '') ?? []
      const mayPull = name === 'public' || authorization === basic
      respond(mayPull ? 200 : 401, {}, JSON.stringify({ token: `for-${name}` }))
      return
    }
    const [, name = '', , reference = ''] = /^\/v2\/(\w+)\/(\w+)\/(.+)$/.exec(pathname) ?? []
    if (authorization !== `Bearer for-${name}`) {
      const scope = name === '' ? '' : `,scope="repository:${name}:pull"`
      const realm = `Bearer realm="http://${host}/token",service="registry"${scope}`
      respond(401, { 'WWW-Authenticate': realm }, '{}')
      return
    }
    const data = reference === 'latest' ? manifest : blobs.get(reference)
    if (!data) {
      respond(404, {}, '{}')
      return
    }
    const type = data === manifest ? MANIFEST : 'application/octet-stream'
    const headers = { 'Content-Type': type, 'Content-Length': data.length }
    respond(200, { ...headers, 'Docker-Content-Digest': sha256Digest(data) }, data)
  }

  const server = createServer(handle).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    at: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    login: LOGIN,
    close: (): void => {
      server.closeAllConnections()
      server.close()
    },
  }
}
