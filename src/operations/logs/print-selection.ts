import { createMemberClient } from '../../connect/api/agent-client.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { untilAborted } from '../../lib/time.ts'
import { createLogFollower, type LogEngine } from '../../runtime/logs/follower.ts'
import { type LogRange, type LogSink, printLogs } from '../../runtime/logs/read-logs.ts'
import { displayName } from '../../views/text/machines.ts'
import type { OperationContext } from '../context.ts'
import { fetchMachines } from '../inspect/fetch-machines.ts'
import { followHostLogs } from './follow-project.ts'
import { listLogGaps, namePreviousLog } from './previous-labels.ts'
import type { HostedLog } from './previous-logs.ts'
import { printRemoteLogs } from './remote-logs.ts'
import type { SelectedServices } from './service-logs.ts'
import { type LogSource, toPreviousSource } from './sources.ts'

/** Without `child`, the member's own log and those of all its children. */
export type MemberLog = { id: string; name: string; child: string | undefined }

export type LogSelection = {
  /** A single child was named, so its lines need no prefix. */
  isOneChild: boolean
  /** What is selected on this engine, besides `services`. */
  local?: LogEngine<LogSource> | undefined
  services?: SelectedServices | undefined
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
  { local, services, readPrevious },
  { follow, ...range },
  sink,
  context,
) => {
  const { signal } = context
  const previous = (await readPrevious?.(range)) ?? []
  const existing = [
    ...(local ? (await local.find()).map((source) => ({ docker: local.docker, source })) : []),
    ...(services?.existing ?? []),
  ]
  // A failed container that still exists is read from its engine.
  const gone = previous.filter(
    ({ id, removed }) => removed || !existing.some(({ source }) => source.containerId === id),
  )
  for (const log of gone) warnOfLogGaps(log, context)
  const saved = gone.map((log) => ({ source: toPreviousSource(log), lines: log.lines }))
  // All prefixes are as wide as the longest, also while following.
  for (const { source } of existing) sink.announce(source)
  await printLogs(follow ? saved : [...saved, ...existing], range, sink, signal)
  if (!follow) return
  const hosts = services && (await followHostLogs(services, range, sink, context))
  const followLocal = async (engine: LogEngine<LogSource>): Promise<void> =>
    (await createLogFollower(range, sink).follow(engine, signal)).ended
  await (local ? followLocal(local) : untilAborted(signal)).finally(() => hosts?.close())
}

const printFromMembers: SelectionPrinter = async ({ members }, range, sink, context) => {
  if (members.length === 0) return
  const machines = await fetchMachines(context)
  const readMember = ({ id, name, child }: MemberLog): Promise<void> => {
    const source = { node: name, machine: displayName(machines, name), child }
    const onPause = (error: Error): void =>
      warn(context.err, `the logs of ${source.machine} pause: ${describeError(error)}`)
    const byName = createMemberClient(context, name)
    const request = { ...source, ...range, byName, onPause, signal: context.signal }
    return printRemoteLogs(createMemberClient(context, id), request, sink)
  }
  await Promise.all(members.map(readMember))
}
