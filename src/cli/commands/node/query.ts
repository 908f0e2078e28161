import { EventError } from '../../../events/bus/errors.ts'
import type {
  MemberQueryFilter,
  MemberQueryRecord,
  MemberQueryRequest,
} from '../../../events/bus/types.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { type PayloadFields, toPayloadFields } from '../../../lib/strings.ts'
import { printable, printableLines } from '../../../lib/terminal/printable.ts'
import { fetchMachines } from '../../../operations/inspect/fetch-machines.ts'
import { queryMembers } from '../../../operations/inspect/query-members.ts'
import {
  displayName,
  type Machines,
  NO_MACHINES,
  toMemberName,
} from '../../../views/text/machines.ts'
import {
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
  listOption,
  nodeOption,
  option,
} from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { readStdin } from '../../input/stdin.ts'

type QueryCommandOptions = {
  name: string
  payload?: string
  role?: string
  nodeFilter?: string[]
  tag?: string[]
  timeout?: number
  json?: boolean
}

/** Removes the trailing SUCCESS that handlers of the 2015 Serfnode appended. */
export const stripSuccessSuffix = (text: string): string => text.replace(/\n{1,2}SUCCESS\n?$/, '')

/** Parses the `key=value` pairs of `--tag`. Throws CommandError `usage`. */
export const parseTags = (pairs: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    pairs.map((text) => {
      const separator = text.indexOf('=')
      if (separator > 0 && separator < text.length - 1)
        return [text.slice(0, separator), text.slice(separator + 1)]
      throw new CommandError('usage', `expected --tag KEY=VALUE, found ${JSON.stringify(text)}`)
    }),
  )

const toFilter = (
  { role, nodeFilter, tag }: QueryCommandOptions,
  machines: Machines,
): MemberQueryFilter => ({
  ...(nodeFilter && { nodes: nodeFilter.map((name) => toMemberName(machines, name)) }),
  ...(role !== undefined && { role }),
  ...(tag && { tags: parseTags(tag) }),
})

const NO_MEMBER_HINT = [{ text: 'list the members with', command: 'serfnode members' }]

const asCommandError = (error: unknown): unknown => {
  if (error instanceof CommandError && error.code === 'not-found') {
    return new CommandError('not-found', error.message, { hint: NO_MEMBER_HINT })
  }
  if (!(error instanceof EventError)) return error
  if (error.code === 'no-member') {
    return new CommandError('not-found', error.message, { hint: NO_MEMBER_HINT })
  }
  const code = error.code === 'lost' ? 'failed' : 'usage'
  return new CommandError(code, 'query the members', { cause: error })
}

type QueryAnswerRecord = Extract<MemberQueryRecord, { type: 'answer' }>
type QueryEndRecord = Extract<MemberQueryRecord, { type: 'end' }>
type QueryOutput = { json: boolean | undefined; machines: Machines }

/** Formats an answer for a terminal, without the trailing newline of a script's output. */
export const formatAnswer = (fields: PayloadFields): string =>
  'payload' in fields
    ? printableLines(stripSuccessSuffix(fields.payload).replace(/\r?\n$/, ''))
    : `base64 ${fields.payload_base64}`

const printAnswer = (
  { id, name, payload }: QueryAnswerRecord,
  { out }: CommandContext,
  { json, machines }: QueryOutput,
): void => {
  const fields = toPayloadFields(payload)
  if (!json) {
    out.print(
      `${out.paint('bold', `${printable(displayName(machines, name))}:`)} ${formatAnswer(fields)}`,
    )
    return
  }
  if ('payload' in fields) fields.payload = stripSuccessSuffix(fields.payload)
  out.print(JSON.stringify({ id, name, ...fields }))
}

const printEnd = (
  { answered, none, silent }: QueryEndRecord,
  { out, err }: CommandContext,
  { json, machines }: QueryOutput,
): void => {
  if (json) out.print(JSON.stringify({ answered, none, silent }))
  else if (answered === 0) err.line('no answer')
  const names = silent.map(({ name }) => printable(displayName(machines, name))).join(', ')
  if (!json && silent.length > 0) err.line(`silent: ${names}`)
}

export const query = defineCommand<QueryCommandOptions>({
  summary: 'query the members and print their answers',
  description:
    'Prints each answer as it arrives, until all members have answered or the timeout expires, and then the members that did not respond. Members without a handler for the query are not shown. Plain serf agents are waited for only if you name them. --json prints one object per line; the last one lists the members that did not respond.',
  arguments: [
    argument('<name>', 'the name of the query, for example where or ports'),
    argument('[payload]', 'the payload; - reads it from stdin'),
  ],
  options: [
    option('--role <role>', 'query only members of this role'),
    listOption('--node-filter <name>', 'query only this member (may be repeated)'),
    listOption('--tag <key=value>', 'query only members with this tag (may be repeated)'),
    option('--timeout <time>', 'how long to wait for answers, such as 5 or 500ms').argParser(
      parseDurationOption,
    ),
    nodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode query where \'{"role": "mysql"}\'', 'the addresses of the mysql nodes'],
    ['serfnode query ports --role web --timeout 2 --json', 'the ports of the web nodes, as JSON'],
  ],
  runsIn: 'node',
  readsStdin: ({ payload }) => payload === '-',
  run: async (options, context) => {
    const { name, payload, timeout, json } = options
    const { signal } = context
    const machines = json && !options.nodeFilter ? NO_MACHINES : await fetchMachines(context)
    const request: MemberQueryRequest = {
      name,
      payload: payload === '-' ? await readStdin(context.stdin) : Buffer.from(payload ?? ''),
      filter: toFilter(options, machines),
      ...(timeout !== undefined && { timeoutMs: timeout }),
    }
    try {
      for await (const record of queryMembers(request, context)) {
        if (record.type === 'answer') printAnswer(record, context, { json, machines })
        else printEnd(record, context, { json, machines })
      }
    } catch (error) {
      throw asCommandError(error)
    }
    return signal.aborted ? 130 : 0
  },
})
