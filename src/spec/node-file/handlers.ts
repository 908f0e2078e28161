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

/** How one file is run. */
type HandlerKeys = {
  file: Located<string>
  timeout: number
  concurrency: number
  docker_socket: boolean
}

type Written = { event: string; at: YamlValue; keys: Partial<HandlerKeys> }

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
  parse: (found) => (/^([1-9]|1[0-6])$/.test(found) ? Number(found) : undefined),
})

/** The keys of a handler, once: from here come reading, the JSON Schema and docs/reference/serfnode-yml.md. */
export const handlerKeys: FieldSpecs<HandlerKeys> = {
  file: {
    shape: located(filePath),
    meaning: 'The file, beside serfnode.yml.',
    required: true,
  },
  timeout: { shape: timeout, meaning: 'How long one event may take. The default is `30s`.' },
  concurrency: {
    shape: concurrency,
    meaning: 'How many events it may handle at the same time: 1 by default, at most 16.',
  },
  docker_socket: {
    shape: boolean,
    meaning: '`true`: it may use Docker, which is as good as being root on the host.',
  },
}

/** 2015's and Serf's words, and what people may take them for; a test holds them to the handlers'. */
const EVENTS: Readonly<Record<string, string>> = {
  join: 'member-join',
  leave: 'member-leave',
  fail: 'member-failed',
  update: 'member-update',
  reap: 'member-reap',
  supervisor: 'user:supervisor',
  all: '*',
}
const OWN = ['start', 'stop', 'split', 'healed']
const WORDS = [...Object.values(EVENTS), 'user', 'query', ...OWN]
const NAMED = /^(user|query):[!-~]{1,64}$/

const readEvent = (value: YamlValue, key: string): string | undefined => {
  const event = Object.hasOwn(EVENTS, key) ? EVENTS[key] : key
  if (event !== undefined && (WORDS.includes(event) || NAMED.test(event))) return event
  const own = /^[\w.-]{1,64}$/.test(key)
    ? `; an event of your own is "user:${key}", a query "query:${key}"`
    : ''
  const near = suggest(key, [...WORDS, ...Object.keys(EVENTS)])
  return report(value, `unknown event ${quoteValue(key)}${near || own}`)
}

const oneHandler = (value: YamlValue): Partial<HandlerKeys> | undefined =>
  shortOrLong<Partial<HandlerKeys>>(short, long).read(value)

const short: ValueParser<Partial<HandlerKeys>> = {
  expected: 'a file beside serfnode.yml',
  schema: filePath.schema,
  read: (value) => {
    const file = handlerKeys.file.shape.read(value)
    return file && { file }
  },
}

const long: ValueParser<Partial<HandlerKeys>> = {
  expected: 'a map with a file',
  schema: fieldsSchema(handlerKeys, true),
  read: (value) => readFields<HandlerKeys>(value, handlerKeys, { extensions: true }),
}

/** `handlers:`: event to file. */
export const handlersParser: ValueParser<Written[]> = {
  expected: 'a map from events to files',
  schema: {
    type: ['object', 'null'],
    patternProperties: {
      [`^(${[...WORDS, ...Object.keys(EVENTS)].join('|').replace('*', '\\*')})$`]: eitherSchema(),
      [NAMED.source]: eitherSchema(),
    },
    additionalProperties: false,
  },
  read: (value) => {
    if (isNull(value)) return []
    const entries = mapEntries(value)
    if (entries === undefined) return reportInvalid(value, 'a map from events to files')
    return entries.flatMap((entry) => {
      const event = readEvent(entry.at, entry.key)
      if (isNull(entry.value)) return report(entry.at, 'no file, expected a file') ?? []
      const keys = oneHandler(entry.value)
      return event !== undefined && keys?.file ? [{ event, at: entry.at, keys }] : []
    })
  },
}

function eitherSchema() {
  return { anyOf: [short.schema, long.schema] }
}

export type RawHandlers = Written[]

/**
 * The handlers of a file in `folder`: what several events name is one handler, and may be said only
 * once how it is run. With `isFile` a file that is not there is reported.
 */
export const resolveHandlers = async (
  written: RawHandlers,
  folder: string,
  isFile?: (path: string) => Promise<boolean>,
): Promise<HandlerSettings[]> => {
  const byFile = new Map<string, HandlerSettings>()
  for (const { event, keys } of written) {
    const { file: named, ...options } = keys
    if (!named) continue
    const file = posix.resolve(folder, named.is)
    if (isFile && !(await isFile(file))) {
      report(named.at, `found no file ${quoteValue(named.is)}`)
      continue
    }
    const before = byFile.get(file)
    for (const [key, value] of Object.entries(options)) {
      const other = before?.[key as keyof typeof options]
      if (other === undefined || other === value) continue
      report(named.at, `${key} of ${quoteValue(named.is)} is given twice, with different values`)
    }
    const name = posix.normalize(named.is)
    const events = [...(before?.events ?? []), event]
    byFile.set(file, { ...before, ...options, name, file, events })
  }
  return [...byFile.values()]
}
