import { boolean, filePath, matching, singleLine, string } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  readFields,
  type ValueParser,
  type YamlJsonSchema,
} from '../yaml/value-parser.ts'
import { mapEntries, report, reportInvalid, type YamlValue } from '../yaml/yaml-value.ts'

/**
 * Where the content of a config or secret comes from: one of `file`, `environment`, `content` and
 * `external`.
 */
export type FileSource = {
  file: string
  /** The name of an environment variable of the node. */
  environment: string
  content: string
  /**
   * The file already exists in the node: a Docker Swarm config or secret, or a mount at the same
   * path.
   */
  external: boolean
  /** The name of an external file in the node, if it differs from the key. */
  name: string
}

/** One entry of `configs:` or `secrets:`. */
export type RawFileSource = { source: Partial<FileSource>; at: YamlValue }

const NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}$/

export const sourceName = matching('a name of letters, digits, _, . and -', NAME)

const fields: FieldSpecs<FileSource> = {
  file: {
    parser: filePath,
    description: 'A path relative to serfnode.yml, or an absolute path in the node.',
  },
  environment: {
    parser: singleLine('a variable name', 255),
    description: "The node's environment variable that holds the content.",
  },
  content: { parser: string('a string', 500_000), description: 'The content, inline.' },
  external: {
    parser: boolean,
    description:
      'If true, the file already exists in the node, provided by Docker Swarm or mounted at the same path.',
  },
  name: {
    parser: sourceName,
    description: 'The name of the external file, if it differs from the key.',
  },
}

const EXPECTED = 'a map with one of file, environment, content and external'
const KINDS = ['file', 'environment', 'content', 'external'] as const

/** The top-level `configs:` or `secrets:`. */
export const fileSources: ValueParser<ReadonlyMap<string, RawFileSource>> = {
  expected: 'a map of names',
  schema: sourcesSchema(),
  read: (value) => {
    const entries = mapEntries(value)
    if (entries === undefined) return reportInvalid(value, 'a map of names')
    return new Map(
      entries.flatMap(({ key, at, value: entryValue }) => {
        if (sourceName.read(at) === undefined) return []
        const source = readFields<FileSource>(entryValue, fields)
        if (source === undefined) return []
        const kinds = KINDS.filter((kind) => source[kind] !== undefined && source[kind] !== false)
        if (kinds.length !== 1)
          return report(entryValue, `found ${kinds.length}, expected ${EXPECTED}`) ?? []
        return [[key, { source, at: entryValue }] as const]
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
