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
import { mergeOrdered } from '../../logs/merge.ts'
import { createLogPrinter, type SourcedLogLine } from '../../logs/printer.ts'
import { findLogEngines, type LogEngine, type LogSource } from '../../logs/sources.ts'
import { printRemoteLogs } from '../../remote/remote-logs.ts'
import { isLocalNode, openRemoteNode } from '../../remote/remote-node.ts'

type Options = {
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

/** The lines of one container, up to its end or, with `follow`, its removal. */
async function* linesOf(
  docker: Docker,
  source: LogSource,
  options: { follow?: boolean; tail?: number; since?: number; signal: AbortSignal },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  const splitter = createLineSplitter()
  const { tail, since, ...rest } = options
  const wanted = {
    ...rest,
    ...(tail !== undefined && { tail }),
    ...(since !== undefined && { since }),
    timestamps: true,
  }
  try {
    for await (const { stream, data } of docker.logs(source.containerId, wanted)) {
      for (const line of splitter.push(stream, data)) yield { ...line, source }
    }
  } catch (error) {
    // This container was removed meanwhile; the others go on.
    if (!isDockerError(error, 'not-found')) throw error
  }
  for (const line of splitter.end()) yield { ...line, source }
}

/** Follows the containers that are there and those that are started later. */
const follow = async (
  { docker, find }: LogEngine,
  { tail }: Options,
  context: CommandContext,
  printer: ReturnType<typeof createLogPrinter>,
): Promise<void> => {
  const stop = new AbortController()
  const signal = AbortSignal.any([context.signal, stop.signal])
  const reading = new Set<string>()
  const startedAgain = new Set<string>()
  const last = new Map<string, string>()
  let failure: unknown

  const readOnce = async (source: LogSource, from: { tail?: number }): Promise<void> => {
    const seen = last.get(source.containerId)
    // The engine takes seconds; what was printed of that second is dropped below.
    const since = seen === undefined ? {} : { since: Math.floor(Date.parse(seen) / 1000) }
    const options = { ...(seen === undefined ? from : since), follow: true, signal }
    for await (const line of linesOf(docker, source, options)) {
      if (seen !== undefined && line.time <= seen) continue
      last.set(source.containerId, line.time)
      printer.print(line)
    }
  }
  const read = async (source: LogSource, from: { tail?: number } = {}): Promise<void> => {
    const { containerId } = source
    // The log ends when the container stops; if it was started again meanwhile, that is a new log.
    if (reading.has(containerId)) {
      startedAgain.add(containerId)
      return
    }
    reading.add(containerId)
    printer.announce(source)
    try {
      do {
        startedAgain.delete(containerId)
        await readOnce(source, from)
      } while (startedAgain.has(containerId) && !signal.aborted)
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
    // The target itself may be gone by now; it may come again.
    const sources = await find().catch(() => [])
    const started = sources.find(({ containerId }) => containerId === Actor.ID)
    if (started) void read(started)
  }
  if (failure !== undefined) throw failure
}

/** The log of a node on another engine; undefined when the node is on this one. */
const logsElsewhere = async (
  options: Options,
  context: CommandContext,
): Promise<number | undefined> => {
  const { node, target, follow, tail } = options
  if (node === undefined) return undefined
  if (target?.includes('/')) {
    throw new CliError('usage', `with --node ${node}, give only the name of a child, not ${target}`)
  }
  if (!context.inNode) {
    if (isOnEngine(await findNodes(await context.docker(), [node]), node)) return undefined
    return runInNode(context.argv, { node, stdin: false, asksOthers: true }, context)
  }
  if (await isLocalNode(node, context)) return undefined
  const far = openRemoteNode(node, context)
  const printer = createLogPrinter(context, options, target !== undefined)
  try {
    const { signal } = context
    const wanted = { node, child: target, tail, follow: follow ?? false, signal }
    await printRemoteLogs(far, wanted, printer)
  } finally {
    far.close()
  }
  return context.signal.aborted ? 130 : 0
}

const targetOf = ({ node, target }: Options): string | undefined => {
  if (node === undefined) return target
  return target === undefined ? node : `${node}/${target}`
}

export const logs = defineCommand<Options>({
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
  place: 'anywhere',
  asksOthers: true,
  run: async (given, context) => {
    const code = await logsElsewhere(given, context)
    if (code !== undefined) return code
    const target = targetOf(given)
    const options = { ...given, ...(target !== undefined && { target }) }
    const places = await findLogEngines(target, context)
    const found = places.map(async ({ docker, find }) =>
      (await find()).map((source) => ({ docker, source })),
    )
    const sources = (await Promise.all(found)).flat()
    const printer = createLogPrinter(context, options, /\/./.test(target ?? ''))
    if (options.follow) {
      await Promise.all(places.map((place) => follow(place, options, context, printer)))
      return context.signal.aborted ? 130 : 0
    }
    for (const { source } of sources) printer.announce(source)
    const { tail } = options
    const { signal } = context
    const readers = sources.map(({ docker, source }) =>
      linesOf(docker, source, { signal, ...(tail !== undefined && { tail }) }),
    )
    for await (const line of mergeOrdered(readers, (a, b) => a.time < b.time)) printer.print(line)
    return signal.aborted ? 130 : 0
  },
})
