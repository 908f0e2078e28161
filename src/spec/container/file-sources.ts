import { boolean, filePath, matching, singleLine, string } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  readFields,
  type ValueParser,
  type YamlJsonSchema,
} from '../yaml/value-parser.ts'
import { mapEntries, report, reportInvalid, type YamlValue } from '../yaml/yaml-value.ts'

/** Where the content of a config or secret comes from: one of `file`, `environment`, `content` and `external`. */
export type FileSource = {
  file: string
  /** A variable of the node. */
  environment: string
  content: string
  /** The node has it already: a config or secret of Docker Swarm, or a file mounted in its place. */
  external: boolean
  /** Under which the node has it, if not under its own. */
  name: string
}

/** One entry of `configs:` or `secrets:`. */
export type RawFileSource = { source: Partial<FileSource>; at: YamlValue }

const NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}$/

export const sourceName = matching('a name of letters, digits, _, . and -', NAME)

const fields: FieldSpecs<FileSource> = {
  file: {
    shape: filePath,
    meaning: 'A file beside serfnode.yml, or an absolute path in the node.',
  },
  environment: { shape: singleLine("a variable's name", 255), meaning: 'A variable of the node.' },
  content: { shape: string('a text', 500_000), meaning: 'The content itself.' },
  external: {
    shape: boolean,
    meaning: 'true: the node has it, from Docker Swarm or by a mount at the same place.',
  },
  name: { shape: sourceName, meaning: 'Its name there, if it is another one.' },
}

const EXPECTED = 'a map with one of file, environment, content and external'
const KINDS = ['file', 'environment', 'content', 'external'] as const

/** `configs:` or `secrets:` beside `children:`. */
export const fileSources: ValueParser<ReadonlyMap<string, RawFileSource>> = {
  expected: 'a map of names',
  schema: sourcesSchema(),
  read: (value) => {
    const entries = mapEntries(value)
    if (entries === undefined) return reportInvalid(value, 'a map of names')
    return new Map(
      entries.flatMap(({ key, at, value: below }) => {
        if (sourceName.read(at) === undefined) return []
        const source = readFields<FileSource>(below, fields)
        if (source === undefined) return []
        const given = KINDS.filter((kind) => source[kind] !== undefined && source[kind] !== false)
        if (given.length !== 1)
          return report(below, `found ${given.length}, expected ${EXPECTED}`) ?? []
        return [[key, { source, at: below }] as const]
      }),
    )
  },
}

function sourcesSchema(): YamlJsonSchema {
  return {
    type: ['object', 'null'],
    patternProperties: { [NAME.source]: fieldsSchema(fields) },
    additionalProperties: false,
  }
}
