// Several stocked hosts whose nodes open tunnels to each other's engines. Commands run on the first.

import { createServer, type Server } from 'node:http'
import { Duplex, PassThrough, type Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { createFrameDecoder, encodeFrame, FRAME } from '../../src/connect/bridge/frames.ts'
import type { ContainerInspect } from '../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import { advertisedCapabilities, capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { serveEngine } from '../runtime/served-engine.ts'
import { capabilitiesOf, type HostVersion } from '../support/host-versions.ts'
import { createStockedHost, hostView } from './stocked-host.ts'

/** A request's query, or its body. If the route throws, the node refuses with that message. */
// biome-ignore lint/suspicious/noExplicitAny: -- each route knows the body that it gets
type NodeRoute = (request: any, closed: AbortSignal) => unknown

/** Resolves to what the helper container prints. If it throws, the helper fails with that message. */
type HelperProgram = (
  helper: ContainerInspect,
  readInput: () => Promise<Buffer>,
) => Promise<Buffer | string> | Buffer | string

export const CAPABILITIES = advertisedCapabilities(capabilityLabels())

export const currentHost = (id: string, changes: object = {}) =>
  hostView(id, { capabilities: CAPABILITIES, ...changes })

export const olderHost = (id: string, version: HostVersion, changes: object = {}) =>
  hostView(id, { version, capabilities: capabilitiesOf(version), ...changes })

/** Unlike `fakeBridge`, it passes on the end of a channel, which tunnels and leases need. */
const bridgeTo =
  (server: Server) =>
  async (_: string, { stdin, signal }: { stdin: Readable; signal?: AbortSignal }) => {
    const output = new PassThrough({ objectMode: true })
    signal?.addEventListener('abort', () => output.destroy())
    const sockets = new Map<number, Duplex>()
    const accept = (channel: number): void => {
      const send = (type: number, data: Buffer, done: () => void): void => {
        output.write({ stream: 'stdout', data: encodeFrame({ channel, type, data }) })
        done()
      }
      const socket = new Duplex({
        read: () => {},
        write: (data, _, done) => send(FRAME.data, data, done),
        final: (done) => send(FRAME.close, Buffer.alloc(0), done),
      })
      sockets.set(channel, socket)
      server.emit('connection', socket)
    }
    const decode = createFrameDecoder()
    stdin.on('data', (chunk: Buffer) => {
      for (const { channel, type, data } of decode(chunk)) {
        if (type === FRAME.open) accept(channel)
        if (type === FRAME.data) sockets.get(channel)?.push(data)
        if (type === FRAME.end) sockets.get(channel)?.push(null)
        if (type === FRAME.close) sockets.get(channel)?.destroy()
      }
    })
    return { output }
  }

export const createStockedCluster = async (t: TestContext, composeFile?: string) => {
  /** What all nodes answer at `/v1/hosts`. */
  const view: Record<string, unknown> = {
    index: '1',
    hosts: [currentHost('h1'), currentHost('h2')],
    replicas: [],
  }
  /** By path, for all nodes. They get the id of the asked one as `self`. */
  const routes: Record<string, NodeRoute> = {
    '/v1/hosts': ({ self }) => ({ self, ...view }),
    '/v1/projects': () => ({ services: [] }),
    '/v1/members': () => ({ members: [] }),
  }
  /** Each as `HOST PATH`, and for a dry run with a `?`. */
  const posts: string[] = []
  const helpers: { run: HelperProgram } = { run: () => '' }
  const engines = new Map<string, Server>()

  const addHost = async (self: string, file?: string) => {
    const host = createStockedHost(t, file)
    const server = createServer(async (request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://node')
      const closed = new AbortController()
      response.on('close', () => closed.abort())
      const body = JSON.parse((await text(request)) || '{}')
      if (request.method === 'POST') posts.push(`${self} ${pathname}${body.dry_run ? '?' : ''}`)
      try {
        const given = { self, ...Object.fromEntries(searchParams), ...body }
        response.end(JSON.stringify((await routes[pathname]?.(given, closed.signal)) ?? {}))
      } catch (error) {
        const { code = 'conflict', message, ...details } = error as Error & { code?: string }
        response.writeHead(409).end(JSON.stringify({ ...details, code, detail: message }))
      }
    }).on('connect', ({ url = '' }, socket: Duplex) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      engines.get(url)?.emit('connection', socket)
    })
    const attachContainer = async (id: string) => {
      const [input, helper] = [new PassThrough(), await host.docker.inspectContainer(id)]
      async function* run() {
        try {
          const data = Buffer.from(await helpers.run(helper, () => buffer(input)))
          yield { stream: 'stdout', data }
        } catch (error) {
          yield { stream: 'stderr', data: Buffer.from((error as Error).message) }
          throw error
        }
      }
      return { input, output: run() }
    }
    Object.assign(host.docker, {
      execStream: bridgeTo(server),
      attachContainer,
      version: async () => ({ Version: '28.0.0', ApiVersion: '1.48', Arch: 'amd64' }),
      inspectNetwork: () => Promise.reject(new DockerError('not-found', 'no such network')),
      readText: async () => undefined,
    })
    const engine = serveEngine(host.docker)
    engines.set(self, engine)
    return { ...host, engine, node: await host.startNode() }
  }

  const [h1, h2] = [await addHost('h1', composeFile), await addHost('h2')]
  return { h1, h2, addHost, view, routes, posts, helpers }
}

export type StockedCluster = Awaited<ReturnType<typeof createStockedCluster>>
