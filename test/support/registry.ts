import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { BASE } from './images.ts'
import { createImageBlobs, type RegistryImage, sha256Digest } from './registry-image.ts'

const LOGIN = { username: 'ann', password: 'pass word' }
const BASIC = `Basic ${Buffer.from(`${LOGIN.username}:${LOGIN.password}`).toString('base64')}`

const RELAY_ADDRESS = '127.0.0.1:5000'
const RELAY = `
use IO::Socket;
$SIG{CHLD} = 'IGNORE';
my $server = IO::Socket::INET->new(LocalAddr => '${RELAY_ADDRESS}', Listen => 64) or die $!;
while (1) {
  my $client = $server->accept or next;
  next if fork;
  my $registry = IO::Socket::UNIX->new(Peer => '/registry.sock') or exit;
  my ($from, $to) = fork ? ($client, $registry) : ($registry, $client);
  while (sysread $from, my $data, 65536) { print $to $data }
  shutdown $to, 2;
  exit;
}`

/** The arguments of `docker` that let an engine in another network namespace reach a registry's socket. */
export const relayArgs = (socketPath: string): string[] => [
  ...['run', '-d', '--name', 'registry-relay', '--network', 'host'],
  ...['-v', `${socketPath}:/registry.sock`, BASE, 'perl', '-e', RELAY],
]

type Answer = [status: number, headers?: Record<string, string | number>, body?: Buffer | string]

/**
 * A registry for this machine's engine, which begins with the images `public` and `private`. It issues
 * tokens like Docker Hub: for a name that does not begin with `public`, only with `login`.
 * With `socketPath` it listens there, for `relayArgs`.
 */
export const openRegistry = async ({ socketPath }: { socketPath?: string } = {}) => {
  const blobs = new Map<string, Buffer>()
  const manifests = new Map<string, Buffer>()
  const uploads = new Map<string, Buffer[]>()
  const store = (data: Buffer): string => {
    blobs.set(sha256Digest(data), data)
    return sha256Digest(data)
  }
  const publish = async (name: string, image: RegistryImage): Promise<void> => {
    const parts = await createImageBlobs(image)
    parts.forEach(store)
    manifests.set(`${name}:latest`, parts.at(-1)!)
  }
  for (const name of ['public', 'private']) await publish(name, { text: 'the registry' })

  const read = (name: string, kind: string, reference: string): Answer => {
    const data = manifests.get(`${name}:${reference}`) ?? blobs.get(reference)
    if (!data) return [404, {}, '{}']
    const type =
      kind === 'manifests' ? JSON.parse(String(data)).mediaType : 'application/octet-stream'
    const headers = { 'Content-Type': type, 'Content-Length': data.length }
    return [200, { ...headers, 'Docker-Content-Digest': sha256Digest(data) }, data]
  }

  const write = (
    method: string,
    name: string,
    kind: string,
    reference: string,
    body: Buffer,
  ): Answer => {
    if (kind === 'manifests') {
      manifests.set(`${name}:${reference}`, body)
      return [201, { 'Docker-Content-Digest': store(body) }]
    }
    const id = reference.replace('uploads/', '') || randomUUID()
    uploads.set(id, [...(uploads.get(id) ?? []), body])
    const data = Buffer.concat(uploads.get(id) ?? [])
    if (method === 'PUT') return [201, { 'Docker-Content-Digest': store(data) }]
    const range = `0-${Math.max(0, data.length - 1)}`
    return [
      202,
      { Location: `/v2/${name}/blobs/uploads/${id}`, 'Docker-Upload-UUID': id, Range: range },
    ]
  }

  const answer = async (request: IncomingMessage): Promise<Answer> => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://registry')
    const {
      method = 'GET',
      headers: { authorization, host },
    } = request
    if (pathname === '/token') {
      const [, name = ''] = /^repository:(\w+):/.exec(searchParams.get('scope') ?? '') ?? []
      const isAllowed = name.startsWith('public') || authorization === BASIC
      return [isAllowed ? 200 : 401, {}, JSON.stringify({ token: `for-${name}` })]
    }
    const [, name = '', kind = '', reference = ''] =
      /^\/v2\/(\w+)\/(\w+)\/(.+)$/.exec(pathname) ?? []
    if (authorization !== `Bearer for-${name}`) {
      const scope = name === '' ? '' : `,scope="repository:${name}:pull"`
      const realm = `Bearer realm="http://${host}/token",service="registry"${scope}`
      return [401, { 'WWW-Authenticate': realm }, '{}']
    }
    if (method === 'GET' || method === 'HEAD') return read(name, kind, reference)
    return write(method, name, kind, reference, Buffer.concat(await request.toArray()))
  }

  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [status, headers, body] = await answer(request)
    response.writeHead(status, headers).end(request.method === 'HEAD' ? undefined : body)
  }

  const server = createServer(handle).listen(socketPath ?? { port: 0, host: '127.0.0.1' })
  await once(server, 'listening')
  return {
    at: socketPath ? RELAY_ADDRESS : `127.0.0.1:${(server.address() as AddressInfo).port}`,
    login: LOGIN,
    /** Creates or replaces the image `name:latest`. */
    publish,
    remove: (name: string): void => void manifests.delete(`${name}:latest`),
    manifest: (name: string) => JSON.parse(String(manifests.get(`${name}:latest`))),
    /** Every `name:tag` that it has. */
    tags: (): string[] => [...manifests.keys()],
    close: (): void => {
      server.closeAllConnections()
      server.close()
    },
  }
}

export type TestRegistry = Awaited<ReturnType<typeof openRegistry>>
