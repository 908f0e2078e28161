// Which variables go into a service or into the alerts, and which of them had a value before. Pure.

import { relative, sep } from 'node:path'
import type { KeyPath } from '../../../spec/compose/compose-value.ts'
import { type LoadedProject, variablesFor } from '../../../spec/compose/load/open-project.ts'
import { lookUpIn, type Variables } from '../../../spec/compose/load/project-variables.ts'
import {
  entriesOf,
  isListNode,
  itemsOf,
  type SourceLocation,
  type SourceNode,
  textOf,
} from '../../../spec/compose/load/source-node.ts'
import type { ComposeService } from '../../../spec/compose/model.ts'
import type { VariableNames } from '../../../spec/service/variable-names.ts'

type VariableReference = { name: string; hasValue: boolean; at: SourceLocation }

export type VariableSources = {
  references: readonly VariableReference[]
  envFiles: readonly { path: string; names: readonly string[]; at: SourceLocation }[]
  /** The variables of the container that have a value, from wherever. */
  provided: readonly string[]
}

/** `file` and `line` are where the Compose file uses it, or names its `env_file`. */
export type MissingVariable = VariableNames[number] & Omit<SourceLocation, 'column'>

export const findDnsSources = ({ source }: LoadedProject): VariableSources => ({
  references: [
    ...listInterpolated(source.nodeAt(['x-serfnode', 'acme_dns'])),
    ...listPassedThrough(
      source.nodeAt(['x-serfnode', 'acme_dns', 'environment']),
      source.variables,
    ),
  ],
  envFiles: [],
  provided: [],
})

export const findAlertSources = ({ source }: LoadedProject): VariableSources => ({
  references: listInterpolated(source.nodeAt(['x-serfnode', 'alerts'])),
  envFiles: [],
  provided: [],
})

export const findServiceSources = (project: LoadedProject, name: string): VariableSources => {
  const { nodeAt, locate, variables, envFileUses, directory } = project.source
  const [service, path] = [project.services[name] ?? {}, ['services', name]]
  const envFiles = (envFileUses.get(name) ?? []).map((use, index) => ({
    ...use,
    path: relative(directory, use.path).replaceAll(sep, '/'),
    at: locate([...path, 'env_file', `${index}`]),
  }))
  const references = [
    ...[path, ...listResources(service)].flatMap((each) => [
      ...listInterpolated(nodeAt(each)),
      ...listPassedThrough(nodeAt([...each, 'environment']), variablesFor(project, each.join('.'))),
    ]),
    ...listPassedThrough(nodeAt([...path, 'build', 'args']), variables),
    ...envFiles.flatMap(toReferences),
  ]
  const environment = Object.entries(service.environment ?? {})
  return {
    references,
    envFiles,
    provided: environment.flatMap(([key, value]) => (value ? key : [])),
  }
}

/** What is stored. A variable that lacks a value anywhere is left out, or each `up` would miss it. */
export const toVariableNames = ({
  references,
  envFiles,
  provided,
}: VariableSources): VariableNames => [
  ...[...new Set(references.map(({ name }) => name))]
    .filter((name) => !findUnset(references, name))
    .map((name) => ({ name })),
  ...envFiles.flatMap(({ path, names }) =>
    names.flatMap((name) => (provided.includes(name) ? { name, env_file: path } : [])),
  ),
]

export const mayMissVariables = ({ references, envFiles }: VariableSources): boolean =>
  envFiles.length > 0 || references.some(({ hasValue }) => !hasValue)

/** A variable or an env file that the Compose file no longer uses is not missed. */
export const findMissing = (
  { references, envFiles, provided }: VariableSources,
  deployed: VariableNames = [],
): MissingVariable[] =>
  deployed.flatMap(({ name, env_file }) => {
    if (env_file !== undefined && provided.includes(name)) return []
    const envFile = envFiles.find(({ path }) => path === env_file)
    const at = (envFile ?? findUnset(references, name))?.at
    if (!at) return []
    return { name, ...(envFile && { env_file }), file: at.file, ...(at.line && { line: at.line }) }
  })

const findUnset = (
  references: readonly VariableReference[],
  name: string,
): VariableReference | undefined => references.find((each) => each.name === name && !each.hasValue)

const listResources = ({
  volumes = [],
  networks,
  secrets = [],
  configs = [],
}: ComposeService): KeyPath[] => [
  ...volumes.flatMap(({ type, source }) =>
    type === 'volume' && source ? [['volumes', source]] : [],
  ),
  ...Object.keys(networks ?? {}).map((name) => ['networks', name]),
  ...secrets.map(({ source }) => ['secrets', source]),
  ...configs.map(({ source }) => ['configs', source]),
]

const toReferences = ({
  variables,
  at,
}: Pick<SourceNode, 'variables' | 'at'>): VariableReference[] =>
  [...(variables ?? [])].map(([name, hasValue]) => ({ name, hasValue, at }))

const listInterpolated = (node: SourceNode | undefined): VariableReference[] => {
  if (!node) return []
  const children = isListNode(node) ? itemsOf(node) : entriesOf(node).map(([, child]) => child)
  return [...toReferences(node), ...children.flatMap(listInterpolated)]
}

/** The names without a value in a list or map of variables. */
const listPassedThrough = (
  node: SourceNode | undefined,
  variables: Variables,
): VariableReference[] =>
  [
    ...entriesOf(node).filter(([, { value }]) => value === null),
    ...itemsOf(node).map((item) => [textOf(item), item] as const),
  ]
    .filter(([name]) => /^[^=]+$/.test(name))
    .map(([name, { keyAt, at }]) => ({
      name,
      hasValue: Boolean(lookUpIn(variables)(name)),
      at: keyAt ?? at,
    }))
