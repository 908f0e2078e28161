import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { createEngineTunnels } from '../../../src/agent/api/engine-tunnels.ts'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { listedMember } from '../../cluster/catalog/random.ts'

type TunnelOptions = Parameters<typeof createEngineTunnels>[0]

/** This node, and the member of the host h2. */
export const [SELF, OTHER] = ['web-1.000001', 'web-2.000002']
/** The only exec that the engine can start. */
export const EXEC_ID = 'e'.repeat(64)

const childOf = (owner: string) => ({ Labels: { [LABEL.owner]: owner, [LABEL.child]: 'app' } })

const CONTAINERS: Record<string, object> = {
  app: { Config: childOf('node-id') },
  privileged: { Config: childOf('node-id'), HostConfig: { Privileged: true } },
  foreign: { Config: childOf('other-node-id') },
  helper: { Config: { Labels: { [LABEL.owner]: 'node-id' } } },
  node: { Config: { Labels: null } },
}

const inspectContainer = async (name: string) => {
  if (!CONTAINERS[name]) throw new DockerError('not-found', `no such container: ${name}`)
  return { Id: `${name}-id`, HostConfig: {}, Mounts: [], ...CONTAINERS[name] }
}

/** An engine that records what reaches it, and answers after `hooks.beforeAnswer`. Its exec echoes. */
const startEngine = async (path: string, signal: AbortSignal) => {
  const received: string[] = []
  const hooks = { beforeAnswer: async (): Promise<void> => {} }
  const server = createServer(async (request, response) => {
    received.push(`${request.url} ${await text(request)}`.trim())
    await hooks.beforeAnswer()
    response.setHeader('connection', 'close').end('{}')
  })
  server.on('upgrade', async ({ url = '' }, socket, head) => {
    received.push(url)
    socket.on('error', () => socket.destroy())
    await hooks.beforeAnswer()
    if (!url.includes(EXEC_ID)) return void socket.resume().end('HTTP/1.1 404 Not Found\r\n\r\n')
    socket.write(`HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n${head}`)
    socket.pipe(socket)
  })
  await once(server.listen({ path, signal }), 'listening')
  return { received, hooks, countConnections: promisify(server.getConnections.bind(server)) }
}

/** The tunnels of a node that is no host, with `api` as its `SERFNODE_API`. */
export const startTunnels = async (
  t: TestContext,
  api: 'off' | 'read' | 'events' | 'control' = 'events',
  overrides: Partial<TunnelOptions> = {},
) => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-tunnels-'))
  const stop = new AbortController()
  t.after(() => {
    stop.abort()
    return rm(folder, { recursive: true, force: true })
  })
  const [socketPath, childrenSocket] = [join(folder, 'engine.sock'), join(folder, 'children.sock')]
  const engine = await startEngine(socketPath, stop.signal)
  const catalog = createCatalog({ self: SELF })
  catalog.apply([listedMember(1), listedMember(2)])
  const forwarded: string[] = []
  const open = createEngineTunnels({
    settings: { api: { hosts: [], ...(api !== 'off' && { right: api }) } },
    engine: {
      docker: { inspectContainer },
      inspect: await inspectContainer('node'),
      socketPath,
    } as never,
    catalog,
    replicas: { snapshot: () => ({ hosts: [{ id: 'h2', member: OTHER }] }) } as never,
    channel: {
      tunnel: async ({ id }, { path }) => {
        forwarded.push(`${id} ${path}`)
        return new PassThrough() as never
      },
    },
    projects: undefined,
    childrenSocket,
    signal: stop.signal,
    ...overrides,
  })
  const opens = async (target: string, mayForward = false): Promise<boolean> =>
    (await open(target, mayForward))?.destroy() !== undefined
  return { opens, socketPath: childrenSocket, ...engine, forwarded }
}
