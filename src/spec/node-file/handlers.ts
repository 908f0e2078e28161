import { posix } from 'node:path'
import type { HandlerSettings } from '../types.ts'
import { quoteValue } from '../yaml/sanitize.ts'
import { boolean, duration, filePath } from '../yaml/scalars.ts'
import { suggest } from '../yaml/suggest.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  type Located,
  located,
  readFields,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { isNull, mapEntries, report, reportInvalid, type YamlValue } from '../yaml/yaml-value.ts'

/** The file of a handler and how it is run. */
type HandlerKeys = {
  file: Located<string>
  timeout: number
  concurrency: number
  docker_socket: boolean
}

type RawHandler = { event: string; at: YamlValue; keys: Partial<HandlerKeys> }

const timeout: ValueParser<number> = {
  ...duration,
  read: (value) => {
    const ms = duration.read(value)
    return ms !== undefined && ms < 100 ? reportInvalid(value, 'a duration of at least 100ms') : ms
  },
}

const concurrency = scalar({
  expected: 'a number from 1 to 16',
  schema: { type: 'integer', minimum: 1, maximum: 16 },
  parse: (text) => (/^([1-9]|1[0-6])$/.test(text) ? Number(text) : undefined),
})

/**
 * The keys of a handler. Parsing, the JSON Schema and docs/reference/serfnode-yml.md derive from
 * this table.
 */
export const handlerKeys: FieldSpecs<HandlerKeys> = {
  file: {
    parser: located(filePath),
    description: 'The handler file, relative to serfnode.yml.',
    required: true,
  },
  timeout: { parser: timeout, description: 'The time limit for one event. Defaults to `30s`.' },
  concurrency: {
    parser: concurrency,
    description: 'How many events the handler may process at once, from 1 (the default) to 16.',
  },
  docker_socket: {
    parser: boolean,
    description:
      'Gives the handler the Docker socket, which is equivalent to root access to the host.',
  },
}

/**
 * Aliases of event names, from Serfnode 2015 and Serf. A test keeps them equal to those of the
 * handlers.
 */
const EVENT_ALIASES: Readonly<Record<string, string>> = {
  join: 'member-join',
  leave: 'member-leave',
  fail: 'member-failed',
  update: 'member-update',
  reap: 'member-reap',
  supervisor: 'user:supervisor',
  all: '*',
}
const LIFECYCLE_EVENTS = ['start', 'stop', 'split', 'healed']
const EVENT_NAMES = [...Object.values(EVENT_ALIASES), 'user', 'query', ...LIFECYCLE_EVENTS]
const NAMED_EVENT = /^(user|query):[!-~]{1,64}$/

const readEvent = (value: YamlValue, key: string): string | undefined => {
  const event = Object.hasOwn(EVENT_ALIASES, key) ? EVENT_ALIASES[key] : key
  if (event !== undefined && (EVENT_NAMES.includes(event) || NAMED_EVENT.test(event))) return event
  const customHint = /^[\w.-]{1,64}$/.test(key)
    ? `; a custom event is "user:${key}", a query "query:${key}"`
    : ''
  const suggestion = suggest(key, [...EVENT_NAMES, ...Object.keys(EVENT_ALIASES)])
  return report(value, `unknown event ${quoteValue(key)}${suggestion || customHint}`)
}

const readHandler = (value: YamlValue): Partial<HandlerKeys> | undefined =>
  shortOrLong<Partial<HandlerKeys>>(short, long).read(value)

const short: ValueParser<Partial<HandlerKeys>> = {
  expected: 'a path relative to serfnode.yml',
  schema: filePath.schema,
  read: (value) => {
    const file = handlerKeys.file.parser.read(value)
    return file && { file }
  },
}

const long: ValueParser<Partial<HandlerKeys>> = {
  expected: 'a map with a file',
  schema: fieldsSchema(handlerKeys, true),
  read: (value) => readFields<HandlerKeys>(value, handlerKeys, { extensions: true }),
}

/** The `handlers:` section: a map from event to file. */
export const handlersParser: ValueParser<RawHandler[]> = {
  expected: 'a map from events to files',
  schema: {
    type: ['object', 'null'],
    patternProperties: {
      [`^(${[...EVENT_NAMES, ...Object.keys(EVENT_ALIASES)].join('|').replace('*', '\\*')})$`]:
        handlerSchema(),
      [NAMED_EVENT.source]: handlerSchema(),
    },
    additionalProperties: false,
  },
  read: (value) => {
    if (isNull(value)) return []
    const entries = mapEntries(value)
    if (entries === undefined) return reportInvalid(value, 'a map from events to files')
    return entries.flatMap((entry) => {
      const event = readEvent(entry.at, entry.key)
      if (isNull(entry.value)) return report(entry.at, 'found no value, expected a file') ?? []
      const keys = readHandler(entry.value)
      return event !== undefined && keys?.file ? [{ event, at: entry.at, keys }] : []
    })
  },
}

function handlerSchema() {
  return { anyOf: [short.schema, long.schema] }
}

export type RawHandlers = RawHandler[]

/**
 * Resolves handler paths against `folder`. Events that name the same file share one handler, so
 * their options must not conflict. If `isFile` is given, missing files are reported.
 */
export const resolveHandlers = async (
  raw: RawHandlers,
  folder: string,
  isFile?: (path: string) => Promise<boolean>,
): Promise<HandlerSettings[]> => {
  const byFile = new Map<string, HandlerSettings>()
  for (const { event, keys } of raw) {
    const { file: declared, ...options } = keys
    if (!declared) continue
    const file = posix.resolve(folder, declared.parsed)
    if (isFile && !(await isFile(file))) {
      report(declared.at, `found no file ${quoteValue(declared.parsed)}`)
      continue
    }
    const existing = byFile.get(file)
    for (const [key, value] of Object.entries(options)) {
      const other = existing?.[key as keyof typeof options]
      if (other === undefined || other === value) continue
      report(
        declared.at,
        `${key} of ${quoteValue(declared.parsed)} is given twice, with different values`,
      )
    }
    const name = posix.normalize(declared.parsed)
    const events = [...(existing?.events ?? []), event]
    byFile.set(file, { ...existing, ...options, name, file, events })
  }
  return [...byFile.values()]
}
