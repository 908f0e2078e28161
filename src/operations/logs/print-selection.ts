import { createMemberClient } from '../../connect/api/agent-client.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { displayName } from '../../views/text/machines.ts'
import type { OperationContext } from '../context.ts'
import { fetchMachines } from '../inspect/fetch-machines.ts'
import { createLogFollower, type LogEngine } from './follower.ts'
import { listLogGaps, namePreviousLog } from './previous-labels.ts'
import type { HostedLog } from './previous-logs.ts'
import { type LogRange, type LogSink, printLogs } from './read-logs.ts'
import { printRemoteLogs } from './remote-logs.ts'
import { type LogSource, toPreviousSource } from './sources.ts'

/** Without `child`, the member's own log and those of all its children. */
export type MemberLog = { id: string; name: string; child: string | undefined }

export type LogSelection = {
  /** A single child was named, so its lines need no prefix. */
  isOneChild: boolean
  engines: readonly LogEngine<LogSource>[]
  members: readonly MemberLog[]
  readPrevious?: ((range: LogRange) => Promise<HostedLog[]>) | undefined
}

type SelectionPrinter = (
  selection: LogSelection,
  range: LogRange & { follow: boolean },
  sink: LogSink<LogSource>,
  context: OperationContext,
) => Promise<void>

export const printSelection: SelectionPrinter = async (...request) => {
  await Promise.all([printFromEngines(...request), printFromMembers(...request)])
}

export const warnOfLogGaps = (log: HostedLog, { err }: Pick<OperationContext, 'err'>): void => {
  for (const gap of listLogGaps(log)) warn(err, `${namePreviousLog(log)}: ${gap}`)
}

const printFromEngines: SelectionPrinter = async (
  { engines, readPrevious },
  { follow, ...range },
  sink,
  context,
) => {
  const { signal } = context
  const findAll = async ({ docker, find }: LogEngine<LogSource>) =>
    (await find()).map((source) => ({ docker, source }))
  const previous = (await readPrevious?.(range)) ?? []
  const existing = (await Promise.all(engines.map(findAll))).flat()
  // A failed container that still exists is read from its engine.
  const gone = previous.filter(
    ({ id, removed }) => removed || !existing.some(({ source }) => source.containerId === id),
  )
  for (const log of gone) warnOfLogGaps(log, context)
  const saved = gone.map((log) => ({ source: toPreviousSource(log), lines: log.lines }))
  // All prefixes are as wide as the longest, also while following.
  for (const { source } of existing) sink.announce(source)
  await printLogs(follow ? saved : [...saved, ...existing], range, sink, signal)
  const followEngine = async (engine: LogEngine<LogSource>): Promise<void> =>
    (await createLogFollower(range, sink).follow(engine, signal)).ended
  if (follow) await Promise.all(engines.map(followEngine))
}

const printFromMembers: SelectionPrinter = async ({ members }, range, sink, context) => {
  if (members.length === 0) return
  const machines = await fetchMachines(context)
  const readMember = ({ id, name, child }: MemberLog): Promise<void> => {
    const source = { node: name, machine: displayName(machines, name), child }
    const request = { ...source, ...range, signal: context.signal }
    return printRemoteLogs(createMemberClient(context, id), request, sink)
  }
  await Promise.all(members.map(readMember))
}
