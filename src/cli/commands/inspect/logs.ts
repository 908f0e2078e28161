import { InvalidArgumentError } from 'commander'
import type { Docker } from '../../../drivers/docker/client.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { createLineSplitter } from '../../../drivers/docker/log-lines.ts'
import { CliError } from '../../cli-error.ts'
import {
  anyNodeOption,
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
  option,
} from '../../command.ts'
import { findNodes, isOnEngine } from '../../engine/nodes.ts'
import { runInNode } from '../../engine/run-in-node.ts'
import { fetchMachines } from '../../local/machines.ts'
import { mergeOrdered } from '../../logs/merge.ts'
import { createLogPrinter, type SourcedLogLine } from '../../logs/printer.ts'
import { findLogEngines, type LogEngine, type LogSource } from '../../logs/sources.ts'
import { displayName } from '../../output/machines.ts'
import { printRemoteLogs } from '../../remote/remote-logs.ts'
import { isLocalNode, openRemoteNode } from '../../remote/remote-node.ts'

type LogsCommandOptions = {
  target?: string
  node?: string
  follow?: boolean
  tail?: number
  timestamps?: boolean
  json?: boolean
}

const parseTail = (text: string): number | undefined => {
  if (text === 'all') return undefined
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('expected a number of lines, or "all".')
}

/** Reads a container's log to its end or, with `follow`, until the container stops. */
async function* readLines(
  docker: Docker,
  source: LogSource,
  options: { follow?: boolean; tail?: number; since?: number; signal: AbortSignal },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  const splitter = createLineSplitter()
  const { tail, since, ...rest } = options
  const query = {
    ...rest,
    ...(tail !== undefined && { tail }),
    ...(since !== undefined && { since }),
    timestamps: true,
  }
  try {
    for await (const { stream, data } of docker.logs(source.containerId, query)) {
      for (const line of splitter.push(stream, data)) yield { ...line, source }
    }
  } catch (error) {
    // This container was removed in the meantime; keep reading the others.
    if (!isDockerError(error, 'not-found')) throw error
  }
  for (const line of splitter.end()) yield { ...line, source }
}

/** Follows the existing containers and those that start later. */
const followLogs = async (
  { docker, find }: LogEngine,
  { tail }: LogsCommandOptions,
  context: CommandContext,
  printer: ReturnType<typeof createLogPrinter>,
): Promise<void> => {
  const stop = new AbortController()
  const signal = AbortSignal.any([context.signal, stop.signal])
  const reading = new Set<string>()
  const restarted = new Set<string>()
  const lastTimes = new Map<string, string>()
  let failure: unknown

  const readOnce = async (source: LogSource, from: { tail?: number }): Promise<void> => {
    const lastTime = lastTimes.get(source.containerId)
    // `since` has a resolution of seconds; lines already printed are skipped below.
    const since = lastTime === undefined ? {} : { since: Math.floor(Date.parse(lastTime) / 1000) }
    const options = { ...(lastTime === undefined ? from : since), follow: true, signal }
    for await (const line of readLines(docker, source, options)) {
      if (lastTime !== undefined && line.time <= lastTime) continue
      lastTimes.set(source.containerId, line.time)
      printer.print(line)
    }
  }
  const read = async (source: LogSource, from: { tail?: number } = {}): Promise<void> => {
    const { containerId } = source
    // A log stream ends when its container stops. After a restart it has to be opened again.
    if (reading.has(containerId)) {
      restarted.add(containerId)
      return
    }
    reading.add(containerId)
    printer.announce(source)
    try {
      do {
        restarted.delete(containerId)
        await readOnce(source, from)
      } while (restarted.has(containerId) && !signal.aborted)
    } catch (error) {
      failure ??= error
      stop.abort()
    } finally {
      reading.delete(containerId)
    }
  }

  const events = docker.events({ filters: { type: ['container'], event: ['start'] }, signal })
  await events.opened
  const from = tail === undefined ? {} : { tail }
  for (const source of await find()) void read(source, from)
  for await (const { Actor } of events) {
    const labels = Object.keys(Actor.Attributes)
    if (!labels.some((label) => label.startsWith('io.serfnode.'))) continue
    // The target may have been removed by now, and may come back.
    const sources = await find().catch(() => [])
    const started = sources.find(({ containerId }) => containerId === Actor.ID)
    if (started) void read(started)
  }
  if (failure !== undefined) throw failure
}

/** Prints the logs of a node on another engine. Resolves to undefined if the node is local. */
const printIfRemote = async (
  options: LogsCommandOptions,
  context: CommandContext,
): Promise<number | undefined> => {
  const { node, target, follow, tail } = options
  if (node === undefined) return undefined
  if (target?.includes('/')) {
    throw new CliError('usage', `with --node ${node}, give only the name of a child, not ${target}`)
  }
  if (!context.inNode) {
    if (isOnEngine(await findNodes(await context.docker(), [node]), node)) return undefined
    return runInNode(context.argv, { node, stdin: false, allowsRemoteNode: true }, context)
  }
  if (await isLocalNode(node, context)) return undefined
  const remote = openRemoteNode(node, context)
  const printer = createLogPrinter(context, options, target !== undefined)
  try {
    const { signal } = context
    const machine = displayName(await fetchMachines(context), node)
    const request = { node, machine, child: target, tail, follow: follow ?? false, signal }
    await printRemoteLogs(remote, request, printer)
  } finally {
    remote.close()
  }
  return context.signal.aborted ? 130 : 0
}

const toTarget = ({ node, target }: LogsCommandOptions): string | undefined => {
  if (node === undefined) return target
  return target === undefined ? node : `${node}/${target}`
}

export const logs = defineCommand<LogsCommandOptions>({
  summary: 'print the logs of nodes, children and services',
  description:
    'Prints the logs of all nodes and services on this Docker engine, of one node and its children, of one child, or of one service on all hosts.',
  arguments: [
    argument('[target]', 'NODE, NODE/CHILD or a service; default: all. With --node: CHILD'),
  ],
  options: [
    anyNodeOption(),
    option('-f, --follow', 'keep printing new lines, also of containers that start later'),
    option('--tail <lines>', 'only the last lines of each container').argParser(parseTail),
    option('-t, --timestamps', 'print the time before each line'),
    jsonOption(),
  ],
  examples: [
    ['serfnode logs -f', 'watch everything on this engine'],
    ['serfnode logs web -f', 'all replicas of the service web, if no node is called web'],
    ['serfnode logs web/nginx --tail 20', 'the last lines of one child'],
    ['serfnode logs --node db-1 mysql -f', 'a child of a node on any host of the cluster'],
  ],
  runsIn: 'anywhere',
  allowsRemoteNode: true,
  run: async (parsed, context) => {
    const code = await printIfRemote(parsed, context)
    if (code !== undefined) return code
    const target = toTarget(parsed)
    const options = { ...parsed, ...(target !== undefined && { target }) }
    const engines = await findLogEngines(target, context)
    const sourcesByEngine = engines.map(async ({ docker, find }) =>
      (await find()).map((source) => ({ docker, source })),
    )
    const sources = (await Promise.all(sourcesByEngine)).flat()
    const printer = createLogPrinter(context, options, /\/./.test(target ?? ''))
    if (options.follow) {
      await Promise.all(engines.map((engine) => followLogs(engine, options, context, printer)))
      return context.signal.aborted ? 130 : 0
    }
    for (const { source } of sources) printer.announce(source)
    const { tail } = options
    const { signal } = context
    const readers = sources.map(({ docker, source }) =>
      readLines(docker, source, { signal, ...(tail !== undefined && { tail }) }),
    )
    for await (const line of mergeOrdered(readers, (a, b) => a.time < b.time)) printer.print(line)
    return signal.aborted ? 130 : 0
  },
})
