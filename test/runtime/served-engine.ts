// Serves a stocked engine over Docker's HTTP API, for commands that reach it through a tunnel or ssh.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { Docker } from '../../src/drivers/docker/client.ts'
import { DockerError, isDockerError } from '../../src/drivers/docker/errors.ts'
import type { OutputChunk } from '../../src/drivers/docker/transport/demux.ts'

const parseCall = ({ method, url = '' }: IncomingMessage) => {
  const { pathname, searchParams: query } = new URL(url, 'http://engine')
  const [kind, id = '', action] = pathname.replace(/^(\/v[\d.]+)?\//, '').split('/')
  const isNamed = !['', 'json', 'create'].includes(id)
  const route = [method, kind, isNamed ? 'ID' : id, action].filter(Boolean).join(' ')
  return { route, id: decodeURIComponent(id), query }
}

const answer = async (docker: Docker, request: IncomingMessage): Promise<unknown> => {
  const { route, id, query } = parseCall(request)
  const body = JSON.parse((await text(request)) || '{}')
  const flag = (name: string): boolean => ['1', 'true'].includes(query.get(name) ?? '')
  const { label: labels = [], dangling } = JSON.parse(query.get('filters') ?? '{}')
  const routes: Record<string, () => unknown> = {
    'GET _ping': () => 'OK',
    'GET version': docker.version,
    'GET info': () => ({ ID: 'engine', Name: 'engine', ServerVersion: '28.0.0' }),
    'GET networks': docker.listNetworks,
    'GET networks ID': () => docker.inspectNetwork(id),
    'GET images json': docker.listImages,
    'GET containers json': () => docker.listContainers({ all: flag('all'), labels }),
    'GET containers ID json': () => docker.inspectContainer(id),
    'POST containers create': () => docker.createContainer(query.get('name') ?? '', body),
    'POST containers ID start': () => docker.startContainer(id),
    'POST containers ID stop': () => docker.stopContainer(id, { timeoutS: Number(query.get('t')) }),
    'POST containers ID exec': () => ({ Id: id }),
    'POST exec ID start': () => Promise.reject(new Error('only the bridge runs here')),
    'POST containers ID wait': () => ({ StatusCode: 0 }),
    'DELETE containers ID': () =>
      docker.removeContainer(id, { force: flag('force'), volumes: flag('v') }),
    'GET volumes': async () => ({
      Volumes: await docker.listVolumes({ dangling: `${dangling}` === 'true' }),
    }),
    'GET volumes ID': () => docker.inspectVolume(id),
    'POST volumes create': () => docker.createVolume(body.Name, { labels: body.Labels }),
    'DELETE volumes ID': () => docker.removeVolume(id),
  }
  if (!routes[route]) throw new DockerError('not-found', `no route ${route}`)
  return routes[route]()
}

/** Every exec is the bridge to a node, and has the id of its container. */
const attach = async (docker: Docker, request: IncomingMessage, socket: Duplex, head: Buffer) => {
  const { route, id } = parseCall(request)
  const closed = new AbortController()
  const { signal } = closed
  socket.on('close', () => closed.abort()).on('error', () => {})
  // The request's body is no input of the process.
  for (let left = Number(request.headers['content-length'] ?? 0) - head.length; left > 0; ) {
    const part: Buffer | null = socket.read()
    if (part) left -= part.length
    else await once(socket, 'readable')
  }
  socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n')
  let output: AsyncIterable<OutputChunk>
  if (route === 'POST exec ID start') {
    output = (await docker.execStream(id, { cmd: [], stdin: socket, signal })).output
  } else {
    const attached = await docker.attachContainer(id, { stdin: true, tty: false, signal })
    socket.pipe(attached.input)
    output = attached.output
  }
  for await (const { stream, data } of output) {
    const header = Buffer.from([stream === 'stdout' ? 1 : 2, 0, 0, 0, 0, 0, 0, 0])
    header.writeUInt32BE(data.length, 4)
    socket.write(Buffer.concat([header, data]))
  }
  socket.end()
}

export const serveEngine = (docker: Docker): Server =>
  createServer((request, response) => {
    response.setHeader('Api-Version', '1.48')
    answer(docker, request).then(
      (result) => response.end(JSON.stringify(result)),
      (error: Error) => {
        const status = isDockerError(error, 'not-found') ? 404 : 409
        response.writeHead(status).end(JSON.stringify({ message: error.message }))
      },
    )
  }).on('upgrade', (request, socket, head) =>
    attach(docker, request, socket, head).catch(() => socket.destroy()),
  )
