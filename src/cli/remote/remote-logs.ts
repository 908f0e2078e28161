import { pause } from '../../lib/time.ts'
import { CliError } from '../cli-error.ts'
import { mergeOrdered } from '../logs/merge.ts'
import type { createLogPrinter, SourcedLogLine } from '../logs/printer.ts'
import type { RemoteNode } from './remote-node.ts'

export type RemoteLogsOptions = {
  node: string
  /** Only that child; absent: the node itself and all its children. */
  child?: string | undefined
  /** Undefined: as many as the API gives. */
  tail?: number | undefined
  follow: boolean
  signal: AbortSignal
}

const MOST_LINES = 9_999
/** A child that has ended may have been started again. */
const AGAIN_MS = 1_000

type Printer = ReturnType<typeof createLogPrinter>
type Place = { path: string; source: SourcedLogLine['source'] }
type Told =
  | { time: string; stream: SourcedLogLine['stream']; line: string }
  | { error: { detail: string } }

/** Prints the logs of another node. Rejects with CliError. */
export const printRemoteLogs = async (
  far: RemoteNode,
  options: RemoteLogsOptions,
  printer: Printer,
): Promise<void> => {
  const { node, child: wanted, follow, tail = MOST_LINES, signal } = options
  const { children } = await far.json<{ children: { name: string }[] }>('/children')
  const names = wanted === undefined ? children.map(({ name }) => name) : [wanted]
  const ofNode = wanted === undefined ? [{ path: '/logs', source: sourceOf(node) }] : []
  const places = [...ofNode, ...names.map((child) => placeOf(node, child))]
  for (const { source } of places) printer.announce(source)
  const most = Math.min(tail, MOST_LINES)
  if (follow) {
    const following = async (place: Place): Promise<void> => {
      for await (const line of followed(far, place, { tail: most, signal })) printer.print(line)
    }
    await Promise.all(places.map(following))
    return
  }
  // Read whole before anything is printed: the other end hangs up on a reader that takes nothing.
  const read = async (place: Place): Promise<SourcedLogLine[]> => {
    const lines: SourcedLogLine[] = []
    try {
      for await (const line of linesOf(far, place, `tail=${most}`)) lines.push(line)
    } catch (error) {
      if (wanted !== undefined || !hasNoContainer(error)) throw error
    }
    return lines
  }
  const logs = (await Promise.all(places.map(read))).map(each)
  for await (const line of mergeOrdered(logs, (a, b) => a.time < b.time)) printer.print(line)
}

/** The lines of a log as they come, through all lives of a child. */
async function* followed(
  far: RemoteNode,
  place: Place,
  { tail, signal }: { tail: number; signal: AbortSignal },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  let last: string | undefined
  for (; !signal.aborted; await pause(AGAIN_MS, signal)) {
    // The log of a container that was started again begins with what was printed before.
    const query = `tail=${last === undefined ? tail : MOST_LINES}&follow=1`
    const seen = last
    try {
      for await (const line of linesOf(far, place, query)) {
        if (seen !== undefined && line.time <= seen) continue
        last = line.time
        yield line
      }
    } catch (error) {
      if (!hasNoContainer(error)) throw error
    }
  }
}

async function* linesOf(
  far: RemoteNode,
  { path, source }: Place,
  query: string,
): AsyncGenerator<SourcedLogLine, void, undefined> {
  for await (const text of far.lines(`${path}?${query}`)) {
    const told: Told = JSON.parse(text)
    if ('error' in told) {
      const whose = source.child ?? source.node
      throw new CliError('failed', `read the log of ${whose}: ${told.error.detail}`)
    }
    const { time, stream, line } = told
    yield { time, stream, text: line, source }
  }
}

async function* each<T>(items: readonly T[]): AsyncGenerator<T, void, undefined> {
  yield* items
}

const hasNoContainer = (error: unknown): boolean =>
  error instanceof CliError && error.code === 'conflict'

const sourceOf = (node: string): SourcedLogLine['source'] => ({ containerId: '', node })

const placeOf = (node: string, child: string): Place => ({
  path: `/children/${encodeURIComponent(child)}/logs`,
  source: { ...sourceOf(node), child },
})
