import { isMap } from 'yaml'
import { fileSources, type RawFileSource } from '../container/file-sources.ts'
import type { NodeValues } from '../settings/settings.ts'
import type { Diagnostics } from '../yaml/config-error.ts'
import { parseYaml } from '../yaml/parse-yaml.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  readFields,
  type YamlJsonSchema,
} from '../yaml/value-parser.ts'
import { isNull, type YamlValue } from '../yaml/yaml-value.ts'
import { childrenParser, childSchema, type RawChildren } from './children.ts'
import { handlersParser, type RawHandlers } from './handlers.ts'
import { lintStrings } from './lint-strings.ts'
import { nodeSection } from './node-section.ts'

/** The sections of serfnode.yml; each may be absent. */
export type SerfnodeYml = {
  serfnode: Partial<NodeValues>
  children: RawChildren
  handlers: RawHandlers
  configs: ReadonlyMap<string, RawFileSource>
  secrets: ReadonlyMap<string, RawFileSource>
}

/** An empty file is a legal one. Undefined when the file cannot be read: then it was reported. */
export const readSerfnodeYml = (
  { path, text }: { path: string; text: string },
  findings: Diagnostics,
): Partial<SerfnodeYml> | undefined => {
  const report = findings.problem
  const root = parseYaml({ file: path, text, report, warn: findings.warning })
  if (root === undefined || isNull(root)) return {}
  lintStrings(root)
  return readFields<SerfnodeYml>(root, sections(), {
    advice: { ...adviceForChildren(root), ...advice },
    extensions: true,
  })
}

/** The JSON Schema of serfnode.yml, for editors. */
export const serfnodeSchema = (): YamlJsonSchema => ({
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'serfnode.yml',
  description: 'What a serfnode image wraps: the node and its children.',
  ...fieldsSchema(sections(), true),
  type: ['object', 'null'],
  definitions: { child: childSchema() },
})

const sections = (): FieldSpecs<SerfnodeYml> => ({
  serfnode: { shape: nodeSection(), meaning: 'The settings of the node.' },
  children: { shape: childrenParser, meaning: 'The containers that the node runs.' },
  handlers: {
    shape: handlersParser,
    meaning: 'Your code that handles events and answers queries, as a map from event to file.',
  },
  configs: {
    shape: fileSources,
    meaning:
      'Files for children that name them in `configs`: `{site: {file: site.conf}}`. Instead of `file`, there may be `content`, `environment` (a variable of the node) or `external`.',
  },
  secrets: {
    shape: fileSources,
    meaning:
      'The same for `secrets`. A secret stays out of the image if its file is mounted into the node.',
  },
})

/** A child at the top stands too far to the left, or in a file of the first Compose. */
const adviceForChildren = ({ node }: YamlValue): Record<string, string> => {
  const pairs = isMap(node) ? node.items : []
  const children = pairs.filter(({ value }) => isMap(value) && value.has('image'))
  return Object.fromEntries(
    children.map(({ key }) => [String(key), 'a child belongs below "children", indented']),
  )
}

const FILES = 'mount the file with "volumes" of the child'

const advice: Readonly<Record<string, string>> = {
  services: 'did you mean "children"?',
  name: 'take it away, the node and its cluster have names of their own',
  configs: FILES,
  secrets: FILES,
  include: 'write all children in this file',
  version: 'take it away, serfnode.yml has no version',
  networks: "children share their node's network",
  volumes: 'named volumes are made when a child uses them; for all children: serfnode.volumes',
}
