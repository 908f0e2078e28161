// Runs the dump and restore commands of a service in one of its containers.
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { describeUnreachable, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { readStdout } from '../../../runtime/attached-helper.ts'
import { readOutputTail } from '../../../runtime/hooks/hook-error.ts'
import { listEngineContainers } from '../../containers/project-containers.ts'
import { findHostView, openHostAccess, openVolumeCluster } from '../../volumes/host-access.ts'
import type { WorkerContext } from './worker-context.ts'

/** The primary, or else the first replica that is ready. */
const findContainer = async (service: string, context: WorkerContext) => {
  const { project } = context.settings
  const cluster = await openVolumeCluster(context)
  const own = cluster.placement.replicas.filter(
    (each) => each.project === project && each.service === service,
  )
  const hostOf = ({ host }: { host?: string | undefined }) =>
    host ? findHostView(cluster.placement, host) : undefined
  const away = own.flatMap((each) => hostOf(each) ?? []).filter((host) => !isHostReachable(host))
  const ready = own.filter((each) => each.ready && !away.some(({ id }) => id === each.host))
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

export async function* readDump(service: string, context: WorkerContext): AsyncGenerator<Buffer> {
  const { docker, containerId } = await findContainer(service, context)
  const ended = new AbortController()
  const signal = AbortSignal.any([context.signal, ended.signal])
  const cmd = [...(context.settings.commands[service]?.dump ?? [])]
  let isEmpty = true
  try {
    for await (const chunk of readStdout(
      await docker.execStream(containerId, { cmd, signal }),
      'the dump command',
    )) {
      isEmpty &&= chunk.length === 0
      yield chunk
    }
    signal.throwIfAborted()
  } finally {
    ended.abort()
  }
  if (isEmpty) throw new CommandError('failed', 'the dump command has printed nothing')
}

export const loadDump = async (
  service: string,
  dump: AsyncIterable<Uint8Array>,
  context: WorkerContext,
): Promise<void> => {
  const { docker, containerId } = await findContainer(service, context)
  const stdin = Readable.from(dump, { objectMode: false })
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
    const code = await exitCode()
    if (stdin.errored) throw stdin.errored
    if (code !== 0)
      throw new CommandError(
        'failed',
        [`the restore command has exited with code ${code}`, ...lines.slice(-5)].join('\n  '),
      )
  } finally {
    stdin.destroy()
  }
  if (await sent)
    throw new CommandError(
      'failed',
      'the restore command has ended before it had read the whole dump',
    )
}
