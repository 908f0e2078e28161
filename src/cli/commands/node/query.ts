import { EventError } from '../../../events/bus/errors.ts'
import type {
  MemberQueryFilter,
  MemberQueryRecord,
  MemberQueryRequest,
} from '../../../events/bus/types.ts'
import { type PayloadFields, toPayloadFields } from '../../../lib/strings.ts'
import { CliError } from '../../cli-error.ts'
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
import { queryMembers } from '../../local/query-members.ts'
import { printable, printableLines } from '../../output/printable.ts'

type Options = {
  name: string
  payload?: string
  role?: string
  nodeFilter?: string[]
  tag?: string[]
  timeout?: number
  json?: boolean
}

/** The answer without the word SUCCESS, which the handlers of 2015 appended. */
export const stripSuccessSuffix = (text: string): string => text.replace(/\n{1,2}SUCCESS\n?$/, '')

/** The `key=value` pairs of `--tag` as an object. Throws CliError `usage`. */
export const parseTags = (given: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    given.map((text) => {
      const at = text.indexOf('=')
      if (at > 0 && at < text.length - 1) return [text.slice(0, at), text.slice(at + 1)]
      throw new CliError('usage', `expected --tag KEY=VALUE, found ${JSON.stringify(text)}`)
    }),
  )

const filterOf = ({ role, nodeFilter, tag }: Options): MemberQueryFilter => ({
  ...(nodeFilter && { nodes: nodeFilter }),
  ...(role !== undefined && { role }),
  ...(tag && { tags: parseTags(tag) }),
})

const NO_MEMBER = 'list the members with: serfnode members'

const asCliError = (error: unknown): unknown => {
  if (error instanceof CliError && error.code === 'not-found') {
    return new CliError('not-found', error.message, { hint: NO_MEMBER })
  }
  if (!(error instanceof EventError)) return error
  if (error.code === 'no-member') {
    return new CliError('not-found', error.message, { hint: NO_MEMBER })
  }
  const code = error.code === 'lost' ? 'failed' : 'usage'
  return new CliError(code, 'ask the members', { cause: error })
}

type Answer = Extract<MemberQueryRecord, { type: 'answer' }>
type End = Extract<MemberQueryRecord, { type: 'end' }>

/** The answer for a terminal, without the newline that ends the output of a script. */
export const formatAnswer = (said: PayloadFields): string =>
  'payload' in said
    ? printableLines(stripSuccessSuffix(said.payload).replace(/\r?\n$/, ''))
    : `base64 ${said.payload_base64}`

const printAnswer = (
  { id, name, payload }: Answer,
  { out }: CommandContext,
  json = false,
): void => {
  const said = toPayloadFields(payload)
  if (!json) {
    out.line(`${out.paint('bold', `${printable(name)}:`)} ${formatAnswer(said)}`)
    return
  }
  if ('payload' in said) said.payload = stripSuccessSuffix(said.payload)
  out.line(JSON.stringify({ id, name, ...said }))
}

const printEnd = (
  { answered, none, silent }: End,
  { out, err }: CommandContext,
  json = false,
): void => {
  if (json) out.line(JSON.stringify({ answered, none, silent }))
  else if (answered === 0) err.line('no answer')
  const names = silent.map(({ name }) => printable(name)).join(', ')
  if (!json && silent.length > 0) err.line(`silent: ${names}`)
}

export const query = defineCommand<Options>({
  summary: 'ask the members and print their answers',
  description:
    'Prints each answer when it arrives, until all members have answered or the time is over, and then the members that did not respond. Members that have no handler for the query are not shown. Plain serf agents are waited for only if you name them. --json prints one object per line; the last one lists the members that did not respond.',
  arguments: [
    argument('<name>', 'the name of the query, for example where or ports'),
    argument('[payload]', 'the payload; - reads it from stdin'),
  ],
  options: [
    option('--role <role>', 'ask only members of this role'),
    listOption('--node-filter <name>', 'ask only this member (may be repeated)'),
    listOption('--tag <key=value>', 'ask only members with this tag (may be repeated)'),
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
  place: 'node',
  readsStdin: ({ payload }) => payload === '-',
  run: async (options, context) => {
    const { name, payload, timeout, json } = options
    const { signal } = context
    const request: MemberQueryRequest = {
      name,
      payload: payload === '-' ? await readStdin(context.stdin) : Buffer.from(payload ?? ''),
      filter: filterOf(options),
      ...(timeout !== undefined && { timeoutMs: timeout }),
    }
    try {
      for await (const record of queryMembers(request, context)) {
        if (record.type === 'answer') printAnswer(record, context, json)
        else printEnd(record, context, json)
      }
    } catch (error) {
      throw asCliError(error)
    }
    return signal.aborted ? 130 : 0
  },
})
