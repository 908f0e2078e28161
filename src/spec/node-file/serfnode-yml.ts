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
type SerfnodeYml = {
  serfnode: Partial<NodeValues>
  children: RawChildren
  handlers: RawHandlers
  configs: ReadonlyMap<string, RawFileSource>
  secrets: ReadonlyMap<string, RawFileSource>
}

/**
 * Parses serfnode.yml, which may be empty. Returns undefined after reporting an invalid top level.
 */
export const readSerfnodeYml = (
  { path, text }: { path: string; text: string },
  diagnostics: Diagnostics,
): Partial<SerfnodeYml> | undefined => {
  const report = diagnostics.problem
  const root = parseYaml({ file: path, text, report, warn: diagnostics.warning })
  if (root === undefined || isNull(root)) return {}
  lintStrings(root)
  return readFields<SerfnodeYml>(root, sections(), {
    hints: { ...misplacedChildHints(root), ...hints },
    extensions: true,
  })
}

/** The JSON Schema of serfnode.yml, for editors. */
export const serfnodeSchema = (): YamlJsonSchema => ({
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'serfnode.yml',
  description: 'The configuration of a Serfnode node and its children.',
  ...fieldsSchema(sections(), true),
  type: ['object', 'null'],
  definitions: { child: childSchema() },
})

const sections = (): FieldSpecs<SerfnodeYml> => ({
  serfnode: { parser: nodeSection(), description: 'The settings of the node.' },
  children: { parser: childrenParser, description: 'The containers that the node runs.' },
  handlers: {
    parser: handlersParser,
    description: 'Event and query handlers, as a map from event to file.',
  },
  configs: {
    parser: fileSources,
    description:
      'Files that children can list in their `configs`: `{site: {file: site.conf}}`. Instead of `file`, use `content`, `environment` (a variable of the node) or `external`.',
  },
  secrets: {
    parser: fileSources,
    description:
      'Like `configs`, for secrets. To keep a secret out of the image, mount its file into the node.',
  },
})

/**
 * A top-level key with an `image` is an under-indented child, or comes from a version 1 Compose
 * file.
 */
const misplacedChildHints = ({ node }: YamlValue): Record<string, string> => {
  const pairs = isMap(node) ? node.items : []
  const children = pairs.filter(({ value }) => isMap(value) && value.has('image'))
  return Object.fromEntries(
    children.map(({ key }) => [String(key), 'a child belongs below "children", indented']),
  )
}

const hints: Readonly<Record<string, string>> = {
  services: 'did you mean "children"?',
  name: 'remove it: use serfnode.node_name or serfnode.cluster',
  include: 'write all children in this file',
  version: 'remove it: serfnode.yml has no version',
  networks: "children share their node's network",
  volumes: 'named volumes are created when a child uses them; for all children: serfnode.volumes',
}
