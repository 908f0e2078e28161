// Which variables go into a service or into the project's settings, and which of them had a value before. Pure.

import { relative, sep } from 'node:path'
import type { KeyPath } from '../../spec/compose/compose-value.ts'
import { toVariableState, type VariableState } from '../../spec/compose/interpolate.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import { lookUpIn, type Variables } from '../../spec/compose/load/project-variables.ts'
import {
  entriesOf,
  isListNode,
  itemsOf,
  type SourceLocation,
  type SourceNode,
  textOf,
} from '../../spec/compose/load/source-node.ts'
import type { ComposeService } from '../../spec/compose/model.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { VariableNames } from '../../spec/service/variable-names.ts'

type VariableReference = { name: string; state: VariableState; at: SourceLocation }

export type VariableSources = {
  references: readonly VariableReference[]
  envFiles: readonly { path: string; names: readonly string[]; at: SourceLocation }[]
  /** The variables of the container, from wherever. */
  environment?: ComposeService['environment']
}

/** `file` and `line` are where the Compose file uses it, or names its `env_file`. */
export type MissingVariable = VariableNames[number] & Omit<SourceLocation, 'column'>

/** The keys outside the services. Each service stores these with its own. */
export const findProjectSources = (project: LoadedProject): VariableSources =>
  findSourcesAt(project, [
    ['name'],
    ['x-serfnode'],
    ['x-serfnode', 'acme_dns'],
    ...listBackupPaths(project),
  ])

export const findBackupSources = (project: LoadedProject): VariableSources =>
  findSourcesAt(project, listBackupPaths(project))

const listBackupPaths = (project: LoadedProject): KeyPath[] => [
  ['x-serfnode', 'backup'],
  ...(project['x-serfnode']?.backup?.secrets ?? []).map((name) => ['secrets', name]),
]

const findSourcesAt = (project: LoadedProject, paths: readonly KeyPath[]): VariableSources => ({
  references: withInputs(project.source, listReferences(project, paths)),
  envFiles: [],
})

const listReferences = (project: LoadedProject, paths: readonly KeyPath[]): VariableReference[] =>
  paths.flatMap((path) => [
    ...listInterpolated(project.source.nodeAt(path)),
    ...listPassedThrough(
      project.source.nodeAt([...path, 'environment']),
      variablesFor(project, path.join('.')),
    ),
  ])

export const findServiceSources = (project: LoadedProject, name: string): VariableSources => {
  const { nodeAt, locate, variables, envFileUses, directory } = project.source
  const [service, path] = [project.services[name] ?? {}, ['services', name]]
  const envFiles = (envFileUses.get(name) ?? []).map((use, index) => ({
    ...use,
    path: relative(directory, use.path).replaceAll(sep, '/'),
    at: locate([...path, 'env_file', `${index}`]),
  }))
  const references = [
    ...listReferences(project, [path, ...listResources(service)]),
    ...listPassedThrough(nodeAt([...path, 'build', 'args']), variables),
    ...envFiles.flatMap(toReferences),
  ]
  return {
    references: withInputs(project.source, references),
    envFiles,
    environment: service.environment,
  }
}

/** Adds the variables from which `.env` makes these. */
const withInputs = (
  { variableInputs }: LoadedProject['source'],
  references: readonly VariableReference[],
): VariableReference[] =>
  references.flatMap(({ name, state, at }) => {
    const variables = new Map([[name, state]])
    for (const each of variables.keys())
      for (const input of variableInputs.get(each) ?? [])
        if (!variables.has(input[0])) variables.set(...input)
    return toReferences({ variables, at })
  })

/** What is stored. A variable that lacks a value anywhere is left out, or each `up` would miss it. */
const toVariableNames = ({ references, envFiles, environment }: VariableSources): VariableNames => [
  ...[...new Set(references.map(({ name }) => name))]
    .filter((name) => !findUnset(references, name))
    .map((name) => ({ name })),
  ...envFiles.flatMap(({ path, names }) =>
    names.flatMap((name) => (environment?.[name] ? { name, env_file: path } : [])),
  ),
]

export const mayMissVariables = ({ references, envFiles }: VariableSources): boolean =>
  envFiles.length > 0 || references.some(({ state }) => state !== 'filled')

/** A variable or an env file that the Compose file no longer uses is not missed. */
export const findMissing = (
  { references, envFiles, environment }: VariableSources,
  deployed: VariableNames = [],
): MissingVariable[] =>
  deployed.flatMap(({ name, env_file }) => {
    if (env_file !== undefined && environment?.[name]) return []
    const envFile = envFiles.find(({ path }) => path === env_file)
    const at = (envFile ?? findUnset(references, name))?.at
    if (!at) return []
    const place = { file: at.file, ...(at.line && { line: at.line }) }
    return {
      name,
      ...(envFile && { env_file }),
      ...place,
    }
  })

const findUnset = (
  references: readonly VariableReference[],
  name: string,
): VariableReference | undefined =>
  references.find((each) => each.name === name && each.state !== 'filled')

const listResources = ({
  volumes = [],
  networks,
  secrets = [],
  configs = [],
  build,
}: ComposeService): KeyPath[] => [
  ...volumes.flatMap(({ type, source }) =>
    type === 'volume' && source ? [['volumes', source]] : [],
  ),
  ...Object.keys(networks ?? {}).map((name) => ['networks', name]),
  ...[...secrets, ...(build?.secrets ?? [])].map(({ source }) => ['secrets', source]),
  ...configs.map(({ source }) => ['configs', source]),
]

const toReferences = ({
  variables,
  at,
}: Pick<SourceNode, 'variables' | 'at'>): VariableReference[] =>
  [...(variables ?? [])].map(([name, state]) => ({ name, state, at }))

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
      state: toVariableState(lookUpIn(variables)(name)),
      at: keyAt ?? at,
    }))

export const withVariableNames = (
  spec: ServiceSpec,
  project: LoadedProject,
  name: string,
): ServiceSpec => {
  const own = findServiceSources(project, name)
  const references = [...own.references, ...findProjectSources(project).references]
  const variables = toVariableNames({ ...own, references })
  return variables.length > 0 || name === BACKUP_SERVICE ? { ...spec, variables } : spec
}
