import { posix } from 'node:path'
import { FIXED_EVENT_KEYS, NAMED_EVENT_KEY, parseEventKey } from '../event-names.ts'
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

/** Reports an unknown key. */
export const readEvent = (value: YamlValue, key: string): string | undefined => {
  const event = parseEventKey(key)
  if (event !== undefined) return event
  const [, kind, name] = /^(user|query)[\W_](.+)$/.exec(key) ?? []
  const meant = kind && parseEventKey(`${kind}:${name}`) && `; did you mean "${kind}:${name}"?`
  const customHint = /^[\w.-]{1,64}$/.test(key)
    ? `; a custom event is "user:${key}", a query "query:${key}"`
    : ''
  const suggestion = meant || suggest(key, FIXED_EVENT_KEYS)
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
      [`^(${FIXED_EVENT_KEYS.join('|').replace('*', '\\*')})$`]: handlerSchema(),
      [NAMED_EVENT_KEY.source]: handlerSchema(),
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
