// Runs the dump and restore commands of a service in one of its containers.
import { randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { describeUnreachable, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { pollUntil } from '../../../lib/time.ts'
import { readStdout } from '../../../runtime/attached-helper.ts'
import { readOutputTail } from '../../../runtime/hooks/hook-error.ts'
import { tcpPorts } from '../../../spec/compose/networks/ports.ts'
import { listEngineContainers } from '../../containers/project-containers.ts'
import { findHostView, openHostAccess, openVolumeCluster } from '../../volumes/host-access.ts'
import type { BackupPart } from '../backup-catalog.ts'
import { extractDatabase } from '../databases/split-dump.ts'
import { readPart } from './verify-parts.ts'
import type { WorkerContext } from './worker-context.ts'

/** Several times what the recipes need to have a new primary. */
export const ELECTION_MS = 120_000
const FIRST_START_MS = 120_000
export const NO_PROGRAM = [126, 127]
const END_DUMP = embedScript('./end-dump.sh', import.meta.url)

/** The primary, or else the first replica that is ready. A primary whose commits wait is not ready, but can be read. */
export const findContainer = async (
  service: string,
  context: WorkerContext,
  { writes = false } = {},
) => {
  const { project } = context.settings
  const cluster = await openVolumeCluster(context)
  const own = cluster.placement.replicas.filter(
    (each) => each.project === project && each.service === service,
  )
  const hostOf = ({ host }: { host?: string | undefined }) =>
    host ? findHostView(cluster.placement, host) : undefined
  const away = own.flatMap((each) => hostOf(each) ?? []).filter((host) => !isHostReachable(host))
  const ready = own.filter(
    (each) => (each.ready || (each.primary && !writes)) && !away.some(({ id }) => id === each.host),
  )
  // Any other member may have old data.
  const replica = ready.find(({ primary }) => primary !== false)
  if (replica?.host) {
    const { docker, name: host } = await openHostAccess(cluster, replica.host)
    const selection = { project, services: [service], index: replica.number }
    const container = (
      await listEngineContainers({ docker, host, isLocal: false }, selection)
    ).find(({ isUp }) => isUp)
    if (container) return container
  }
  const reason =
    ready.length > 0
      ? 'it has no primary'
      : away[0]
        ? `${away[0].name} ${describeUnreachable(away[0])}`
        : 'no replica is ready'
  throw new CommandError('conflict', reason)
}

/** A dump whose reader has gone would wait for ever, with its locks. So this ends it. */
export async function* readDump(
  service: string,
  context: WorkerContext,
  database?: string,
): AsyncGenerator<Buffer> {
  const { docker, containerId } = await findContainer(service, context)
  const ended = new AbortController()
  const signal = AbortSignal.any([context.signal, ended.signal])
  const { dump = [], type } = context.settings.commands[service] ?? {}
  const mark = `SERFNODE_DUMP=${randomUUID()}`
  let [isEmpty, isWhole] = [true, false]
  try {
    // Our own commands also notice that this process has died: their input then closes.
    const cmd = [...dump, ...(database ? ['sh', database] : [])]
    const options = { cmd, env: [mark], signal, holdsStdin: type !== undefined }
    for await (const chunk of readStdout(
      await docker.execStream(containerId, options),
      'the dump command',
    )) {
      isEmpty &&= chunk.length === 0
      yield chunk
    }
    signal.throwIfAborted()
    isWhole = true
  } finally {
    ended.abort()
    // Its host may be the one that has failed.
    if (!isWhole)
      await Promise.allSettled([
        docker.exec(containerId, { cmd: ['sh', '-c', END_DUMP, 'sh', mark] }),
      ])
  }
  if (isEmpty) throw new CommandError('failed', 'the dump command has printed nothing')
}

/** A database that has just started may be healthy while only the server of its first start runs. */
const awaitDatabase = async (service: string, context: WorkerContext) => {
  const polling = { timeoutMs: ELECTION_MS, intervalMs: 250, signal: context.signal }
  const find = () => findContainer(service, context, { writes: true })
  const container =
    (await pollUntil(() => find().catch(() => undefined), polling)) ?? (await find())
  const { docker, containerId } = container
  const { State, Config } = await docker.inspectContainer(containerId)
  const ports = tcpPorts(Object.keys(Config.ExposedPorts ?? {}))
  const timeoutMs = Math.min(
    FIRST_START_MS,
    Date.parse(State.StartedAt) + FIRST_START_MS - Date.now(),
  )
  const cmd = ['cat', '/proc/net/tcp', '/proc/net/tcp6']
  const isOpen = async (): Promise<boolean> => {
    const { stdout, exitCode } = await docker.exec(containerId, { cmd })
    return NO_PROGRAM.includes(exitCode) || listensOn(stdout, ports)
  }
  if (ports.length > 0 || context.settings.commands[service]?.type)
    await pollUntil(isOpen, { ...polling, timeoutMs })
  return container
}

/** By the kernel's table of sockets. Without `ports`, any counts. The server of an image's first start listens at most on loopback. */
export const listensOn = (table: string, ports: readonly number[]): boolean =>
  [...table.matchAll(/^ *\d+: 0+:(\w{4}) \S+ 0A /gm)].some(
    ([, port = '']) => ports.length === 0 || ports.includes(Number.parseInt(port, 16)),
  )

export const loadDump = async (part: BackupPart, context: WorkerContext): Promise<void> => {
  const [service = ''] = part.services
  const { docker, containerId } = await awaitDatabase(service, context)
  const whole = readPart(part, 'loaded', context)
  const loaded =
    part.type === 'dump' && part.database
      ? extractDatabase(whole, part.database, part.roles)
      : whole
  const stdin = Readable.from(loaded, { objectMode: false })
  const sent = finished(stdin).then(
    () => undefined,
    (error: unknown) => error,
  )
  const cmd = [...(context.settings.commands[service]?.restore ?? [])]
  try {
    const { output, exitCode } = await docker.execStream(containerId, {
      cmd,
      stdin,
      signal: context.signal,
    })
    const lines = await readOutputTail(output)
    context.signal.throwIfAborted()
    const code = await exitCode()
    if (stdin.errored) throw stdin.errored
    if (code !== 0)
      throw new CommandError(
        'failed',
        [`the restore command has exited with code ${code}`, ...lines.slice(-5)].join('\n  '),
      )
    for (const line of lines)
      if (line.startsWith('WARNING:')) context.err.line(`${service}: ${line}`)
  } finally {
    stdin.destroy()
  }
  if (await sent)
    throw new CommandError(
      'failed',
      'the restore command has ended before it had read the whole dump',
    )
}
