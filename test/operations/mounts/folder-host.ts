// A host whose file system is a temporary folder. Its helpers run the real scripts and scans there.

import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import type { ContainerCreate } from '../../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { scanPath } from '../../../src/runtime/mounts/probe/scan-path.ts'
import { REPLICA_NETWORK } from '../../../src/runtime/replicas/replica-network.ts'
import { listBindMounts } from '../../../src/spec/service/mounted-paths.ts'
import { createStockedEngine } from '../../runtime/stocked-engine.ts'

/** By default in memory, since the scripts flush their whole file system. */
export const makeFolder = (t: TestContext, parent = '/dev/shm'): string => {
  const folder = mkdtempSync(join(parent, 'serfnode-mounts-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}

export const put = (path: string, text: string): void => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

export type FolderHost = Awaited<ReturnType<typeof createFolderHost>>

export const createFolderHost = async (t: TestContext, id: string) => {
  const engine = createStockedEngine()
  const root = makeFolder(t)
  const at = (path: string) => join(root, path)
  const state = { isPodman: false, failure: undefined as RegExp | undefined }
  /** The commands of the helpers that have run. */
  const helpers: string[] = []
  /** By process id and target. A descriptor follows its folder as a mount does. */
  const held = new Map<number, [string, number][]>()
  const pids = new Map<string, number>()
  const configs = new Map<string, ContainerCreate>()
  t.after(() => {
    for (const [, fd] of [...held.values()].flat()) closeSync(fd)
  })
  const identify = (path: string) =>
    `0:1 ${path.slice(root.length).replace(' (deleted)', '//deleted')}`

  const probe = (
    { HostConfig: { Mounts = [], PidMode } = {} }: ContainerCreate,
    argument: string,
  ) => {
    const [action, subject] = argument.split(':')
    if (subject === 'self')
      return Object.fromEntries(
        Mounts.map((it) => [it.Target, identify(realpathSync(at(it.Source!)))]),
      )
    if (action === 'mounts') {
      const own = PidMode === 'host' ? (held.get(Number(subject)) ?? []) : []
      return Object.fromEntries(
        own.map(([target, fd]) => [target, identify(readlinkSync(`/proc/self/fd/${fd}`))]),
      )
    }
    const path = at(Mounts.find(({ Target }) => Target === subject)!.Source!)
    if (action === 'read')
      return readdirSync(path)
        .filter((name) => name.endsWith('.json'))
        .map((name) => readFileSync(join(path, name), 'utf8'))
    return { ...scanPath(path, action === 'hash'), isOpen: (statSync(path).mode & 0o077) !== 0 }
  }

  const execute = async (config: ContainerCreate, input: PassThrough) => {
    const [program = '', , script = '', ...args] = config.Entrypoint ?? []
    const [mount] = config.HostConfig?.Mounts ?? []
    helpers.push(config.Entrypoint!.join(' '))
    if (state.failure?.test(helpers.at(-1)!)) return { stderr: 'out of order', status: 1 }
    if (program === 'node')
      return { stdout: args.map((it) => `${JSON.stringify(probe(config, it))}\n`).join('') }
    if (program === 'perl') return { stdout: args.map((it) => Number(existsSync(at(it)))).join('') }
    if (program === 'tar') {
      const [path, name] = [at(mount!.Source!), '--transform=s,^[^/]*,content,']
      return spawnSync('tar', [
        '-c',
        name,
        '-C',
        dirname(path),
        path.slice(dirname(path).length + 1),
      ])
    }
    const stdin = script.includes('trap') ? await buffer(input) : ''
    if (mount?.Type === 'volume') {
      mkdirSync(at(mount.Source!), { recursive: true })
      return spawnSync('tar', ['-x', '-C', at(mount.Source!)], { input: stdin })
    }
    const moved = args.map((it) => (it.startsWith('/') ? at(it) : it))
    return spawnSync('sh', ['-ec', script, ...moved], { input: stdin, cwd: root })
  }

  const codes = new Map<string, number>()
  const docker = {
    ...engine.docker,
    version: async () => ({ Components: state.isPodman ? [{ Name: 'Podman Engine' }] : [] }),
    createContainer: async (name: string, config: ContainerCreate) => {
      for (const { Type, Source } of config.HostConfig?.Mounts ?? []) {
        if (Type !== 'bind' || existsSync(at(Source!))) continue
        if (!state.isPodman) throw new DockerError('bad-request', 'bind source path does not exist')
        mkdirSync(at(Source!), { recursive: true })
      }
      for (const { source } of listBindMounts({ Binds: config.HostConfig?.Binds ?? [] }))
        if (source.startsWith('/') && !existsSync(at(source)))
          mkdirSync(at(source), { recursive: true })
      const created = await engine.docker.createContainer(name || randomUUID(), config)
      configs.set(created.Id, config)
      return created
    },
    attachContainer: async (container: string) => {
      const input = new PassThrough()
      async function* output() {
        const result: {
          stdout?: string | Buffer
          stderr?: string | Buffer
          status?: number | null
        } = await execute(configs.get(container)!, input)
        codes.set(container, result.status ?? 0)
        yield { stream: 'stdout', data: Buffer.from(result.stdout ?? '') }
        yield { stream: 'stderr', data: Buffer.from(result.stderr ?? '') }
      }
      return { input, output: output() }
    },
    watchExit: async (container: string) => ({ exitCode: async () => codes.get(container) }),
    inspectContainer: async (container: string) => {
      const found = await engine.docker.inspectContainer(container)
      return { ...found, State: { ...found.State, Pid: pids.get(found.Id) ?? 0 } }
    },
    listContainers: async (filter: Parameters<Docker['listContainers']>[0]) =>
      (await engine.docker.listContainers(filter)).map((each) => {
        const binds = listBindMounts(configs.get(each.Id)?.HostConfig ?? {})
          .filter(({ source }) => source.startsWith('/'))
          .map(({ source, target }) => ({ Type: 'bind', Source: source, Destination: target }))
        const NetworkSettings = { Networks: { [REPLICA_NETWORK]: { IPAddress: '10.0.0.2' } } }
        return { ...each, NetworkSettings, Mounts: [...each.Mounts, ...binds] }
      }),
  } as unknown as Docker

  /** Replaces the container of that name. */
  const start = async (name: string, config: ContainerCreate): Promise<void> => {
    if (engine.containers().includes(name)) await docker.removeContainer(name, { force: true })
    const { Id } = await docker.createContainer(name, config)
    await docker.startContainer(Id)
    pids.set(Id, pids.size + 100)
    const binds = listBindMounts(config.HostConfig ?? {}).filter((it) => it.source.startsWith('/'))
    held.set(
      pids.get(Id)!,
      binds.map(({ source, target }) => [target, openSync(at(source), 'r')]),
    )
  }
  await engine.run('serfnode-host', { [LABEL.image]: '1.18.0' }, { Env: ['SERFNODE_HOST=1'] })

  return {
    id,
    docker,
    state,
    helpers,
    at,
    start,
    volumes: engine.volumes,
    put: (path: string, text = 'production') => put(at(path), text),
    read: (path: string) => (existsSync(at(path)) ? readFileSync(at(path), 'utf8') : undefined),
  }
}
