// A fake engine whose nodes come up and hold the address of the services. Each command has a
// connection of its own, which a test can break at any call.

import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import type { ContainerCreate, Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { deferred } from '../../../src/lib/async.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import type { OperationContext } from '../../../src/operations/context.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { fakeBridge } from '../../connect/fake-bridge.ts'
import { createStockedEngine } from '../../runtime/stocked-engine.ts'

/** A node of `exits` ends at once, and one of `mute` comes up but never joins the network. */
export type Build = 'old' | 'new' | 'exits' | 'mute'

/** `kill` ends the command before call `at`. `refuse` fails that call, and `drop` its response. */
export type Fault = { type: 'kill' | 'refuse' | 'drop'; at: number }

export type Command = (docker: Docker, context: OperationContext) => Promise<unknown>

/** Newer than the command, which therefore builds no image. */
const NEW_VERSION = '99.0.0'

/** The other machine is no host, so a new host has no tunnel to check. */
const MEMBERS = [
  { id: 'h1', addr: '192.0.2.1', status: 'alive', tags: {} },
  { id: 'web', addr: '192.0.2.2', status: 'alive', tags: {} },
]

export const createNodeEngine = (reach: 'engine' | 'hosts') => {
  const engine = createStockedEngine()
  const base = engine.docker
  const state = { build: 'old' as Build }
  const nodes = new Map<string, { build: Build; hasToken: boolean; isConnected: boolean }>()
  /** What must never happen, at any moment. */
  const violations: string[] = []

  const inspectContainer = async (id: string) => {
    const container = await base.inspectContainer(id)
    const node = nodes.get(container.Id)
    const Networks = node?.isConnected ? { serfnode: {} } : {}
    return { ...container, Image: node?.build, NetworkSettings: { Networks, Ports: {} } }
  }
  const runningNodes = async () => (await base.listContainers()).filter(({ Id }) => nodes.has(Id))
  const isRunning = async (id: string) => (await base.inspectContainer(id)).State.Running

  const answer = async (container: string, path: string): Promise<object> => {
    const { Id: id } = await base.inspectContainer(container)
    if (!(await isRunning(id))) throw new DockerError('conflict', `${id} is not running`)
    if (path === '/v1/projects') return { services: [] }
    if (path === '/v1/members') return { self: 'h1', members: MEMBERS }
    const rivals = (await runningNodes()).filter(({ Id }) => Id !== id)
    if (nodes.get(id)?.build === 'mute' || rivals.length > 0)
      throw new DockerError('closed', 'no address')
    return { self: 'h1', hosts: [{ id: 'h1', state: 'up', version: '1.18.0' }], replicas: [] }
  }

  const docker = {
    ...base,
    inspectContainer,
    info: async () => ({ Name: 'h1' }),
    version: async () => ({ Arch: 'amd64' }),
    inspectImage: async () => ({
      Id: state.build,
      Architecture: 'amd64',
      RootFS: { Layers: [state.build] },
      Config: { Env: [], Labels: { [LABEL.image]: NEW_VERSION } },
    }),
    tagImage: async () => {},
    statPath: async () => undefined,
    listNetworks: async () => [{ Id: 'serfnode' }],
    inspectNetwork: async () => ({
      IPAM: { Config: [{ Subnet: '172.30.0.0/16' }] },
      Labels: { [LABEL.helper]: 'network' },
    }),
    createContainer: async (name: string, body: ContainerCreate) => {
      const Mounts = (body.HostConfig?.Binds ?? [])
        .map((bind) => bind.split(':'))
        .flatMap(([Source = '', Target = '']) =>
          Source.startsWith('/') ? [] : { Type: 'volume' as const, Source, Target },
        )
      const Labels: Record<string, string> = { [LABEL.image]: '1.18.0', ...body.Labels }
      const config = { ...body, Labels, HostConfig: { ...body.HostConfig, Mounts } }
      const created = await base.createContainer(name || `unnamed${Math.random()}`, config)
      if (!(LABEL.helper in Labels))
        nodes.set(created.Id, { build: state.build, hasToken: false, isConnected: false })
      return created
    },
    writeFiles: async (id: string) => {
      nodes.get(id)!.hasToken = true
    },
    startContainer: async (id: string) => {
      const [node, { Config, State }] = [nodes.get(id), await base.inspectContainer(id)]
      if (State.Running) return
      if (node && LABEL.deployed in Config.Labels && !node.hasToken)
        violations.push('a node started without its token')
      if (node && reach === 'hosts' && (await runningNodes()).length > 0)
        violations.push('a node started while another had its ports')
      await base.startContainer(id)
      if (node) node.isConnected = true
      if (node?.build === 'exits') await base.stopContainer(id, { timeoutS: 1 })
    },
    readFile: async () => undefined,
    readText: async (id: string, path: string) => {
      if (!(await isRunning(id)) || nodes.get(id)?.build === 'exits') return undefined
      const status = { id, name: 'h1', role: 'host', cluster: 'default', phase: 'up', reach }
      return {
        '/agent_up': '',
        '/run/serfnode/me': '192.0.2.1:7946',
        '/run/serfnode/status.json': JSON.stringify({ ...status, service_ip: '192.0.2.1' }),
      }[path]
    },
    async *logs() {
      yield { stream: 'stderr', data: Buffer.from('2026-01-01T00:00:00Z the cause\n') }
    },
    execStream: fakeBridge(({ container, path }) => answer(container, path)),
  }

  /** Runs a command to its end or its death. Either closes the stdin of its containers. */
  const execute = async (command: Command, fault?: Fault) => {
    const [calls, attached]: [string[], string[]] = [[], []]
    const [killed, exited] = [deferred(), new AbortController()]
    const attachContainer = async (id: string) => {
      attached.push(id)
      return { input: new PassThrough() }
    }
    const withFault =
      (name: string, method: (...args: unknown[]) => unknown) =>
      async (...args: unknown[]) => {
        const index = calls.push(name) - 1
        if (fault?.type === 'kill' && index >= fault.at) return new Promise(() => killed.resolve())
        if (index !== fault?.at) return method(...args)
        if (fault.type === 'drop') await method(...args)
        throw new DockerError('server', `injected into ${name}`)
      }
    const methods = Object.entries({ ...docker, attachContainer }).map(([name, method]) => [
      name,
      name === 'logs' ? method : withFault(name, method as never),
    ])
    const connection = Object.fromEntries(methods) as Docker
    let stderr = ''
    const context = {
      engine: { host: 'tcp://127.0.0.1:1' },
      env: {},
      cwd: '/',
      docker: async () => connection,
      err: createScreen({ write: (text: string) => (stderr += text) } as never, {}),
      signal: exited.signal,
    } as unknown as OperationContext
    const error = await Promise.race([command(connection, context), killed.promise]).then(
      () => undefined,
      (error: Error) => error,
    )
    // The deadlines of a killed command would keep this process alive.
    exited.abort()
    for (const { Id } of await base.listContainers())
      if (attached.includes(Id)) await base.removeContainer(Id, { force: true })
    assert.deepEqual(violations, [])
    return { error, stderr, calls }
  }

  /** `NAME BUILD STATE` for each node. */
  const describeNodes = async (): Promise<string[]> =>
    (await base.listContainers({ all: true })).flatMap(({ Id, Names, State }) => {
      const node = nodes.get(Id)
      const shown = State === 'running' && !node?.isConnected ? 'disconnected' : State
      return node ? `${Names[0]!.slice(1)} ${node.build} ${shown}` : []
    })

  return { ...engine, docker: docker as unknown as Docker, state, execute, describeNodes }
}

export type NodeEngine = ReturnType<typeof createNodeEngine>
