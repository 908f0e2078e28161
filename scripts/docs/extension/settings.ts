// Joins the parsers of `x-serfnode` with their descriptions, for the page and the JSON Schema.

import type { ParseContext } from '../../../src/spec/compose/parse/context.ts'
import { projectExtension, serviceExtension } from '../../../src/spec/compose/parse/extension.ts'
import { networkExtension } from '../../../src/spec/compose/parse/resources.ts'
import { volumeExtension } from '../../../src/spec/compose/parse/standby.ts'
import type { KeyDoc } from '../../../src/spec/ingress/route-keys.ts'
import type { ValueParser } from '../../../src/spec/yaml/value-parser.ts'
import { CLUSTER_DOCS } from './docs/cluster-docs.ts'
import { CODE_DOCS } from './docs/code-docs.ts'
import { DATA_DOCS } from './docs/data-docs.ts'
import { INGRESS_DOCS } from './docs/ingress-docs.ts'
import { POLICY_DOCS } from './docs/policy-docs.ts'
import type { SettingDoc, SettingDocs } from './setting-doc.ts'

/** The keywords of JSON Schema that matter here. */
export type Schema = {
  type?: string | readonly string[]
  anyOf?: readonly Schema[]
  enum?: readonly unknown[]
  items?: Schema
  properties?: Readonly<Record<string, Schema>>
  additionalProperties?: Schema | boolean
  required?: readonly string[]
  [keyword: string]: unknown
}

/** Without files and variables, which a parser needs only to read. */
const NO_FILES = { resolve: (path) => path, lookup: (_) => undefined } as ParseContext

/** `section` is the top-level key whose entries have that `x-serfnode`. */
export type ExtensionLocation = { name: string; section?: string; parser: ValueParser<unknown> }

export const listExtensionLocations = (): ExtensionLocation[] => [
  { name: 'top level', parser: projectExtension(NO_FILES) },
  { name: 'service', section: 'services', parser: serviceExtension(NO_FILES) },
  { name: 'volume', section: 'volumes', parser: volumeExtension },
  { name: 'network', section: 'networks', parser: networkExtension },
]

/** In the order of the page. */
export const SETTING_DOCS: SettingDocs = {
  ...INGRESS_DOCS,
  ...DATA_DOCS,
  ...POLICY_DOCS,
  ...CLUSTER_DOCS,
  ...CODE_DOCS,
}

/** `path` is dotted, and begins with the setting's name. */
export type Key = KeyDoc & { path: string; type: string; isRequired: boolean }

export type Setting = Omit<SettingDoc, 'keys'> & Key & { places: string[]; keys: Key[] }

/** Throws unless the parsers and `docs` know the same keys. */
export const listSettings = (docs = SETTING_DOCS): Setting[] => {
  const parsed = listExtensionLocations().flatMap(({ name, parser }) =>
    listParsedKeys(parser.schema).map((key) => ({ ...key, place: name })),
  )
  const join = (path: string, doc: KeyDoc): Key => {
    const key = parsed.find((each) => each.path === path)
    if (!key) throw new Error(`x-serfnode.${path} is described, but no parser has it`)
    const type = doc.type ?? describeType(key.schema)
    if (!type) throw new Error(`x-serfnode.${path} needs a type in its description`)
    return { ...doc, path, type, isRequired: key.isRequired }
  }
  const settings = Object.entries(docs).map(([name, doc]) => ({
    ...doc,
    ...join(name, doc),
    places: parsed.filter(({ path }) => path === name).map(({ place }) => place),
    keys: Object.entries(doc.keys ?? {}).map(([path, key]) => join(`${name}.${path}`, key)),
  }))
  const described = settings.flatMap((setting) => [setting, ...setting.keys])
  const missing = parsed.find(({ path }) => !described.some((key) => key.path === path))
  if (missing) throw new Error(`x-serfnode.${missing.path} has no description`)
  return settings
}

export const listAlternatives = (schema: Schema): Schema[] =>
  schema.anyOf?.flatMap(listAlternatives) ?? [schema]

type ParsedKey = { path: string; schema: Schema; isRequired: boolean }

const listParsedKeys = (schema: Schema, prefix = ''): ParsedKey[] =>
  listAlternatives(schema).flatMap(({ properties = {}, required, items, additionalProperties }) => [
    ...Object.entries(properties).flatMap(([name, child]) => [
      { path: `${prefix}${name}`, schema: child, isRequired: required?.includes(name) ?? false },
      ...listParsedKeys(child, `${prefix}${name}.`),
    ]),
    ...[items, additionalProperties].flatMap((child) =>
      typeof child === 'object' ? listParsedKeys(child, prefix) : [],
    ),
  ])

const describeType = (schema: Schema): string | undefined => {
  const [{ type, enum: words, minimum, maximum, $comment } = {}] = listAlternatives(schema)
  if (typeof $comment === 'string') return $comment
  if (words) return joinChoices(words.map((word) => `\`${word}\``))
  if (type === 'boolean') return '`true` or `false`'
  if (type === 'object') return 'map'
  if (type !== 'integer') return undefined
  return maximum ? `number, ${minimum} to ${maximum}` : `number, at least ${minimum}`
}

export const joinChoices = (choices: readonly string[]): string =>
  [choices.slice(0, -1).join(', '), choices.at(-1)].filter(Boolean).join(' or ')
