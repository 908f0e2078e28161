import { join } from 'node:path'
import type { JournalEntry } from '../../../events/bus/journal.ts'
import type { EventRecord } from '../../../events/bus/types.ts'
import { CliError } from '../../cli-error.ts'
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
import { isLocalNode, openRemoteNode, readRemoteEvents } from '../../remote/remote-node.ts'

type Options = { follow?: boolean; since?: SinceFilter; node?: string; json?: boolean }

const isSince = (record: EventRecord, since: SinceFilter | undefined, nowMs: number): boolean => {
  if (since === undefined) return true
  if ('index' in since) return record.index > since.index
  const from = 'agoMs' in since ? nowMs - since.agoMs : since.timeMs
  return Date.parse(record.time) >= from
}

/** Prints each event once, also when the agent writes its file anew. */
const createPrinter = ({ since, json }: Options, { out }: CommandContext) => {
  const nowMs = Date.now()
  let printed = 0
  let first = Number.POSITIVE_INFINITY
  const printNew = (record: EventRecord): void => {
    if (record.index <= printed) return
    printed = record.index
    if (!isSince(record, since, nowMs)) return
    first = Math.min(first, record.index)
    out.line(json ? JSON.stringify(record) : formatEvent(record, out))
  }
  return {
    /** Prints the events of another node, each as a whole. */
    whole: (records: readonly EventRecord[]): void => {
      for (const record of records) printNew(record)
    },
    /** Prints the events that are there already. */
    all: (entries: readonly JournalEntry[]): void => {
      for (const record of collectEvents(entries)) printNew(record)
    },
    /** Prints events as they come; the handlers that ran come after the event. */
    next: (entries: readonly JournalEntry[]): void => {
      for (const entry of entries) {
        if (entry.kind === 'event') printNew(entry.record)
        if (entry.kind !== 'handled' || entry.index < first) continue
        const { index, id, handled } = entry
        out.line(
          json
            ? JSON.stringify({ index, id, handled })
            : `#${index}  ${formatHandlerResult(handled, out)}`,
        )
      }
    },
  }
}

const printFar = async (node: string, options: Options, context: CommandContext): Promise<void> => {
  const printer = createPrinter(options, context)
  const far = openRemoteNode(node, context)
  const { signal } = context
  try {
    for await (const records of readRemoteEvents(far, {
      follow: options.follow ?? false,
      signal,
    })) {
      printer.whole(records)
    }
  } finally {
    far.close()
  }
}

export const events = defineCommand<Options>({
  summary: 'show the events that a node has received',
  description:
    'The last 1,000 events of the node: members that joined or left, user events, queries, and its own start, each with the handlers that ran. --json prints one object per line. With --follow, a handler that finishes later is printed as another object with the index of its event, but not for a node on another host.',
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
    ['serfnode events -f --json', 'all events, past and new, for a program'],
  ],
  place: 'node',
  asksOthers: true,
  run: async (options, context) => {
    const { signal } = context
    const { node } = options
    if (node !== undefined && !(await isLocalNode(node, context))) {
      await printFar(node, options, context)
      return signal.aborted ? 130 : 0
    }
    const path = join(context.runDir, 'events.jsonl')
    const printer = createPrinter(options, context)
    let lots = 0
    for await (const entries of readHistory(path, { follow: options.follow ?? false, signal })) {
      if (lots++ === 0) printer.all(entries)
      else printer.next(entries)
    }
    if (lots === 0 && !options.follow) {
      throw new CliError('not-found', 'this node has no history of events yet', {
        hint: 'its agent has not started yet; see why with: serfnode logs',
      })
    }
    return signal.aborted ? 130 : 0
  },
})
