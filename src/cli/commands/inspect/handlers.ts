import { join } from 'node:path'
import type { HandlerReport } from '../../../events/handlers/types.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import { CliError } from '../../cli-error.ts'
import { anyNodeOption, type CommandContext, defineCommand, jsonOption } from '../../command.ts'
import type { Style } from '../../output/screen.ts'
import { type Column, renderTable } from '../../output/table.ts'
import { isLocalNode, openRemoteNode } from '../../remote/remote-node.ts'

type Options = { node?: string; json?: boolean }

const STYLES: Partial<Record<HandlerReport['state'], Style>> = {
  idle: 'green',
  running: 'green',
  down: 'red',
  broken: 'red',
}

const count = (value: number): string => (value === 0 ? '' : String(value))
const span = (ms: number | undefined): string =>
  ms === undefined ? '' : `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`

const COLUMNS: Column<HandlerReport>[] = [
  { title: 'NAME', value: ({ name }) => name, rank: 0, least: 12 },
  {
    title: 'HEARS',
    value: ({ events }) => events.join(', '),
    rank: 6,
    least: 8,
    cut: 'end',
  },
  {
    title: 'STATE',
    value: ({ state }) => state,
    style: ({ state }) => STYLES[state] ?? 'yellow',
    rank: 1,
    cut: 'never',
  },
  { title: 'RUNS', value: ({ runs }) => String(runs), rank: 2, cut: 'never' },
  {
    title: 'FAILED',
    value: ({ failures }) => String(failures),
    style: ({ failures }) => (failures > 0 ? 'red' : undefined),
    rank: 2,
    cut: 'never',
  },
  { title: 'QUEUE', value: ({ queue }) => String(queue), rank: 3, cut: 'never' },
  {
    title: 'LOST',
    value: ({ dropped, refused }) => count(dropped + refused),
    style: () => 'red',
    rank: 3,
    cut: 'never',
    optional: true,
  },
  {
    title: 'RESTARTS',
    value: ({ restarts = 0 }) => count(restarts),
    rank: 7,
    cut: 'never',
    optional: true,
  },
  { title: 'P50', value: ({ p50_ms }) => span(p50_ms), rank: 5, cut: 'never', optional: true },
  { title: 'P95', value: ({ p95_ms }) => span(p95_ms), rank: 4, cut: 'never', optional: true },
  {
    title: 'LAST ERROR',
    value: ({ last_error }) => (last_error ? `${last_error.time} ${last_error.message}` : ''),
    style: () => 'yellow',
    rank: 8,
    cut: 'below',
    optional: true,
  },
]

const readReports = (text: string | undefined): HandlerReport[] => {
  if (text === undefined) {
    throw new CliError('failed', 'read the state of the handlers: the agent has not written it yet')
  }
  try {
    return JSON.parse(text) as HandlerReport[]
  } catch (cause) {
    throw new CliError('failed', 'read the state of the handlers: the file is damaged', { cause })
  }
}

const reportsOf = async (
  node: string | undefined,
  context: CommandContext,
): Promise<HandlerReport[]> => {
  if (node === undefined || (await isLocalNode(node, context))) {
    return readReports(await readFileIfExists(join(context.runDir, 'handlers.json')))
  }
  const far = openRemoteNode(node, context)
  try {
    return (await far.json<{ handlers: HandlerReport[] }>('/handlers')).handlers
  } finally {
    far.close()
  }
}

export const handlers = defineCommand<Options>({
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
  place: 'node',
  asksOthers: true,
  run: async ({ node, json }, context) => {
    const { out, err } = context
    const reports = await reportsOf(node, context)
    if (json) out.line(JSON.stringify(reports, null, 2))
    else if (reports.length === 0) {
      err.line(
        'no handlers: to add some, put them into handlers/ beside serfnode.yml (docs/nodes/handlers.md)',
      )
    } else out.write(renderTable(COLUMNS, reports, out))
    return 0
  },
})
