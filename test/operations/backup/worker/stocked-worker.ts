// A stocked cluster with a repository in memory, whose containers run the programs that a test gives.
import assert from 'node:assert/strict'
import { syncBuiltinESMExports } from 'node:module'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import timers from 'node:timers/promises'
import type { ExecStreamOptions } from '../../../../src/drivers/docker/api/exec.ts'
import { createScreen } from '../../../../src/lib/terminal/screen.ts'
import type { BackupPart } from '../../../../src/operations/backup/backup-catalog.ts'
import type { Restic } from '../../../../src/operations/backup/worker/restic.ts'
import type { WorkerContext } from '../../../../src/operations/backup/worker/worker-context.ts'
import type { BackupSettings } from '../../../../src/spec/service/backup.ts'
import { openArchiveCluster } from '../../volumes/archives/stocked-archives.ts'
import { SETTINGS, specsOf } from '../fixtures.ts'

/** Replaces a function of Node's that the sources import by name. */
export const replaceBuiltin = (t: TestContext, module: object, name: string, fake: unknown) => {
  const original = Reflect.get(module, name)
  const install = (value: unknown): void => {
    Reflect.set(module, name, value)
    syncBuiltinESMExports()
  }
  install(fake)
  t.after(() => install(original))
}

/** A pause only moves the clocks, which stand still otherwise. `onPause` runs after each. */
export const skipPauses = (t: TestContext) => {
  const began = Date.now()
  const clock = { began, ms: 0, onPause: (): unknown => undefined }
  t.mock.method(Date, 'now', () => began + clock.ms)
  t.mock.method(performance, 'now', () => clock.ms)
  const delay = timers.setTimeout
  replaceBuiltin(t, timers, 'setTimeout', async (ms: number, _: unknown, { ref = true } = {}) => {
    // A check in the background is no pause.
    if (!ref) return delay(ms, undefined, { ref })
    clock.ms += ms
    await timers.setImmediate()
    clock.onPause()
  })
  return clock
}

type Snapshot = { id: string; file: string; tags: readonly string[]; content: Buffer }

/** As with restic, a source that fails leaves no snapshot. */
export const createFakeRestic = () => {
  const snapshots: (Snapshot & { waitsForLock: boolean })[] = []
  const find = (snapshot: unknown, path: unknown): Buffer =>
    snapshots.find(({ id, file }) => id === snapshot && `/${file}` === path)?.content ??
    assert.fail(`no snapshot ${snapshot} with ${path}`)
  const restic: Restic = {
    run: async (args) => (args[0] === 'dump' ? `${find(args.at(-2), args.at(-1))}` : ''),
    list: async () =>
      snapshots.map(({ id, file, tags }) => ({
        id,
        time: new Date().toISOString(),
        paths: [`/${file}`],
        tags,
      })),
    async *read({ snapshot, file }) {
      const content = find(snapshot, `/${file}`)
      for (let at = 0; at < content.length; at += 4_096) yield content.subarray(at, at + 4_096)
    },
    store: async (file, tags, source, { waitsForLock = true } = {}) => {
      const content = await buffer(Readable.from(source))
      const id = `${snapshots.length}`.padStart(8, 'a')
      snapshots.push({ id, file, tags, content, waitsForLock })
      return { snapshot: id, bytes: content.length, sentBytes: 0 }
    },
  }
  /** A part that is in the repository; by default the dump of `db`. */
  const part = async (content: Buffer | string, changes: object = {}): Promise<BackupPart> => {
    const { snapshot, bytes } = await restic.store('part', [], [Buffer.from(content)])
    return { type: 'dump', services: ['db'], file: 'part', snapshot, bytes, ...changes }
  }
  return { restic, snapshots, part }
}

type Outcome = { stdout?: string | string[]; stderr?: string; exitCode?: number }

/** `container` is its name. */
type Program = (container: string, options: ExecStreamOptions) => Outcome | Promise<Outcome>

export const openStockedWorker = async (t: TestContext, changes: Partial<BackupSettings> = {}) => {
  const cluster = await openArchiveCluster(t)
  const { h1, routes, view } = cluster
  const repository = createFakeRestic()
  const [replicas, services, records]: [Record<string, unknown>[], object[], object[]] = [
    [],
    [],
    [],
  ]
  view['replicas'] = replicas
  routes['/v1/projects'] = () => ({ services })
  routes['/v1/records/work'] = () => ({ records })

  /** By the first word of the command. They run only on h1. */
  const programs: Record<string, Program> = {
    dump: (container) => ({ stdout: `rows of ${container}` }),
  }
  const run = async (id: string, options: ExecStreamOptions) => {
    const program = programs[options.cmd[0] ?? ''] ?? assert.fail(`no program ${options.cmd[0]}`)
    const { Name } = await h1.docker.inspectContainer(id)
    return { stdout: '', stderr: '', exitCode: 0, ...(await program(Name.slice(1), options)) }
  }
  const bridge = h1.docker.execStream
  const execStream = async (id: string, options: ExecStreamOptions) => {
    if (id === h1.node) return bridge(id, options)
    const { stdout, stderr, exitCode } = await run(id, options)
    const chunks = [
      ...[stdout].flat().map((text) => ({ stream: 'stdout', data: Buffer.from(text) })),
      { stream: 'stderr', data: Buffer.from(stderr) },
    ]
    return { output: Readable.from(chunks), exitCode: async () => exitCode }
  }
  Object.assign(h1.docker, { exec: run, execStream })

  const [stop, log] = [new AbortController(), [] as string[]]
  const screen = createScreen({ write: (text: string) => log.push(text) } as never, {})
  const context: WorkerContext = {
    ...h1.context(),
    out: screen,
    err: screen,
    signal: stop.signal,
    settings: { ...SETTINGS, ...changes },
    restic: repository.restic,
  }
  return {
    ...cluster,
    ...repository,
    context,
    stop,
    log,
    programs,
    replicas,
    services,
    specRecords: records,
    /** A replica such as `shop/db/1`, ready and on h1 unless `facts` say otherwise. Resolves to its view. */
    async place(id: string, facts: object = {}, stock?: Parameters<typeof h1.replica>[1]) {
      const [project, service, number] = id.split('/')
      const replica = {
        project,
        service,
        number: Number(number),
        host: 'h1',
        ready: true,
        ...facts,
      }
      await cluster[replica.host === 'h2' ? 'h2' : 'h1'].replica(id, stock)
      replicas.push(replica)
      return replicas.at(-1)!
    },
    /** Stores the specs of a Compose file, with `facts` by service. */
    async define(text: string, facts: Record<string, object> = {}, project = 'shop') {
      const specs = await specsOf(`name: ${project}\n${text}`)
      for (const [name, spec] of Object.entries(specs))
        records.push({
          key: `service/${project}/${name}`,
          value: { spec: { ...spec, ...facts[name] } },
        })
      return specs
    },
  }
}

export type StockedWorker = Awaited<ReturnType<typeof openStockedWorker>>

/** Makes the containers that mount one of these paths impossible to create, as Docker does. */
export const losePaths = ({ docker }: StockedWorker['h1'], isLost: (path: string) => boolean) => {
  const { createContainer } = docker
  docker.createContainer = async (name, body, ...rest) => {
    if (body.HostConfig?.Mounts?.some(({ Type, Source = '' }) => Type === 'bind' && isLost(Source)))
      throw new Error('bind source path does not exist')
    return createContainer(name, body, ...rest)
  }
}
