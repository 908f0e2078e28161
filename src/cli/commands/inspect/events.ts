import { join } from 'node:path'
import { createMemberClient } from '../../../connect/api/agent-client.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import type { JournalEntry } from '../../../events/bus/journal.ts'
import type { EventRecord } from '../../../events/bus/types.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { fetchMachines } from '../../../operations/inspect/fetch-machines.ts'
import { NO_MACHINES } from '../../../views/text/machines.ts'
import {
  anyNodeOption,
  type CommandContext,
  defineCommand,
  jsonOption,
  option,
} from '../../command.ts'
import { formatEvent, formatHandlerResult } from '../../events/format-event.ts'
import { collectEvents, readHistory } from '../../events/read-history.ts'
import { parseSince, type SinceFilter } from '../../events/since.ts'

type EventsCommandOptions = { follow?: boolean; since?: SinceFilter; node?: string; json?: boolean }

const matchesSince = (
  record: EventRecord,
  since: SinceFilter | undefined,
  nowMs: number,
): boolean => {
  if (since === undefined) return true
  if ('index' in since) return record.index > since.index
  const from = 'agoMs' in since ? nowMs - since.agoMs : since.timeMs
  return Date.parse(record.time) >= from
}

/** Prints each event once, even when the agent rewrites its journal. */
const createEventPrinter = async (
  { since, json }: EventsCommandOptions,
  context: CommandContext,
) => {
  const { out } = context
  const machines = json ? NO_MACHINES : await fetchMachines(context)
  const nowMs = Date.now()
  let lastIndex = 0
  let firstPrinted = Number.POSITIVE_INFINITY
  const printNew = (record: EventRecord): void => {
    if (record.index <= lastIndex) return
    lastIndex = record.index
    if (!matchesSince(record, since, nowMs)) return
    firstPrinted = Math.min(firstPrinted, record.index)
    out.print(json ? JSON.stringify(record) : formatEvent(record, out, machines))
  }
  return {
    /** Prints complete records, as a remote node sends them. */
    records: (records: readonly EventRecord[]): void => {
      for (const record of records) printNew(record)
    },
    /** Prints the entries that were in the journal at the start. */
    backlog: (entries: readonly JournalEntry[]): void => {
      for (const record of collectEvents(entries)) printNew(record)
    },
    /** Prints new entries; a handler's result follows its event on a separate line. */
    live: (entries: readonly JournalEntry[]): void => {
      for (const entry of entries) {
        if (entry.kind === 'event') printNew(entry.record)
        if (entry.kind !== 'handled' || entry.index < firstPrinted) continue
        const { index, id, handled } = entry
        out.print(
          json
            ? JSON.stringify({ index, id, handled })
            : `#${index}  ${formatHandlerResult(handled, out)}`,
        )
      }
    },
  }
}

const printRemoteEvents = async (
  node: string,
  options: EventsCommandOptions,
  context: CommandContext,
): Promise<void> => {
  const printer = await createEventPrinter(options, context)
  for await (const { events } of createMemberClient(context, node).watch('/v1/events')) {
    printer.records(events)
    if (!options.follow) return
  }
}

export const events = defineCommand<EventsCommandOptions>({
  summary: 'show the events that a node has received',
  description:
    'The last 1,000 events of the node: members that joined or left, user events, queries, and its own start, each with the handlers that ran. --json prints one object per line. With --follow, a handler that finishes later is printed as another object, with the index of its event. A node on another host does not report such handlers.',
  arguments: [],
  options: [
    option('-f, --follow', 'keep printing new events'),
    option(
      '--since <what>',
      'only events after this index (42), time (2030-01-31T12:00:00Z) or within this time (10m)',
    ).argParser(parseSince),
    anyNodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode events --since 10m', 'what happened in the last ten minutes'],
    ['serfnode events -f --json', 'all events, past and new, as JSON'],
  ],
  runsIn: 'node',
  allowsRemoteNode: true,
  run: async (options, context) => {
    const { signal } = context
    const { node } = options
    if (node !== undefined && !(await isLocalNode(node, context))) {
      await printRemoteEvents(node, options, context)
      return signal.aborted ? 130 : 0
    }
    const path = join(context.runDir, 'events.jsonl')
    const printer = await createEventPrinter(options, context)
    let batches = 0
    for await (const entries of readHistory(path, { follow: options.follow ?? false, signal })) {
      if (batches++ === 0) printer.backlog(entries)
      else printer.live(entries)
    }
    if (batches === 0 && !options.follow) {
      throw new CommandError('not-found', 'this node has no event history yet', {
        hint: [{ text: 'its agent has not started yet; see why with', command: 'serfnode logs' }],
      })
    }
    return signal.aborted ? 130 : 0
  },
})
