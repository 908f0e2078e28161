import { join } from 'node:path'
import { createMemberClient } from '../../../connect/api/agent-client.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import type { HandlerReport } from '../../../events/handlers/types.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import type { Style } from '../../../lib/terminal/screen.ts'
import { anyNodeOption, type CommandContext, defineCommand, jsonOption } from '../../command.ts'
import { type Column, renderTable } from '../../output/table.ts'

type HandlersCommandOptions = { node?: string; json?: boolean }

const STATE_STYLES: Partial<Record<HandlerReport['state'], Style>> = {
  idle: 'green',
  running: 'green',
  down: 'red',
  broken: 'red',
}

const formatCount = (value: number): string => (value === 0 ? '' : String(value))
const formatMs = (ms: number | undefined): string =>
  ms === undefined ? '' : `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`

const COLUMNS: Column<HandlerReport>[] = [
  { title: 'NAME', value: ({ name }) => name, rank: 0, minWidth: 12 },
  {
    title: 'EVENTS',
    value: ({ events }) => events.join(', '),
    rank: 6,
    minWidth: 8,
    overflow: 'end',
  },
  {
    title: 'STATE',
    value: ({ state }) => state,
    style: ({ state }) => STATE_STYLES[state] ?? 'yellow',
    rank: 1,
    overflow: 'never',
  },
  { title: 'RUNS', value: ({ runs }) => String(runs), rank: 2, overflow: 'never' },
  {
    title: 'FAILED',
    value: ({ failures }) => String(failures),
    style: ({ failures }) => (failures > 0 ? 'red' : undefined),
    rank: 2,
    overflow: 'never',
  },
  { title: 'QUEUE', value: ({ queue }) => String(queue), rank: 3, overflow: 'never' },
  {
    title: 'LOST',
    value: ({ dropped, refused }) => formatCount(dropped + refused),
    style: () => 'red',
    rank: 3,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'RESTARTS',
    value: ({ restarts = 0 }) => formatCount(restarts),
    rank: 7,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'P50',
    value: ({ p50_ms }) => formatMs(p50_ms),
    rank: 5,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'P95',
    value: ({ p95_ms }) => formatMs(p95_ms),
    rank: 4,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'LAST ERROR',
    value: ({ last_error }) => (last_error ? `${last_error.time} ${last_error.message}` : ''),
    style: () => 'yellow',
    rank: 8,
    overflow: 'below',
    optional: true,
  },
]

const parseReports = (text: string | undefined): HandlerReport[] => {
  if (text === undefined) {
    throw new CommandError(
      'failed',
      'read the state of the handlers: the agent has not written it yet',
    )
  }
  try {
    return JSON.parse(text) as HandlerReport[]
  } catch (cause) {
    throw new CommandError('failed', 'read the state of the handlers: the file is damaged', {
      cause,
    })
  }
}

const fetchReports = async (
  node: string | undefined,
  context: CommandContext,
): Promise<HandlerReport[]> => {
  if (node === undefined || (await isLocalNode(node, context))) {
    return parseReports(await readFileIfExists(join(context.runDir, 'handlers.json')))
  }
  const remote = createMemberClient(context, node)
  return (await remote.get('/v1/handlers')).handlers
}

export const handlers = defineCommand<HandlersCommandOptions>({
  summary: "show a node's handlers, their events and failures",
  description:
    'Shows the runs, failures and waiting events of each handler, and how long its last 256 runs took. Events are LOST if the queue of the handler was full, or if it had failed repeatedly.',
  arguments: [],
  options: [anyNodeOption(), jsonOption()],
  examples: [
    ['serfnode handlers', 'the handlers of this node'],
    ['serfnode handlers --node db-1', 'the handlers of a node on any host of the cluster'],
    [`serfnode handlers --json | jq '.[].last_error'`, 'the last error of each handler'],
  ],
  runsIn: 'node',
  allowsRemoteNode: true,
  run: async ({ node, json }, context) => {
    const { out, err } = context
    const reports = await fetchReports(node, context)
    if (json) out.print(JSON.stringify(reports, null, 2))
    else if (reports.length === 0) {
      err.line(
        'no handlers: to add some, put them into handlers/ beside serfnode.yml (docs/nodes/handlers.md)',
      )
    } else out.write(renderTable(COLUMNS, reports, out))
    return 0
  },
})
