import { posix } from 'node:path'
import { stripQuotes } from '../../lib/strings.ts'
import { tryReadText } from '../yaml/read-file.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, warn, type YamlValue } from '../yaml/yaml-value.ts'
import { parseEnvFile } from './env-file.ts'
import type { EnvFileEntry } from './env-file-key.ts'
import type { FileResolveContext } from './injected-files.ts'
import type { KeyValueEntry } from './key-values.ts'
import type { RawChild } from './raw-child.ts'
import { IDENTITY_VARIABLES } from './variables.ts'

export type ResolveContext = FileResolveContext & {
  readFile: (path: string) => Promise<string>
}

/**
 * `label` replaces the name in messages, because a name in an env_file may be part of a secret
 * value.
 */
type ChildVariable = KeyValueEntry & { label?: string }

/** Merges `env_file`, `environment` and `serfnode.environment`; later ones win. */
export const resolveChildEnvironment = async (
  { environment = [], env_file = [] }: Partial<RawChild>,
  nodeWide: readonly KeyValueEntry[],
  context: ResolveContext,
): Promise<Record<string, string>> => {
  const fromFiles: ChildVariable[] = []
  for (const file of env_file) fromFiles.push(...(await readEnvFile(file, context)))
  const pairs: ChildVariable[] = [...fromFiles, ...environment, ...nodeWide]
  const resolved = pairs.flatMap((pair): [string, string][] => {
    const value = pair.value ?? inheritFromNode(pair, context)
    return value === undefined ? [] : [[pair.name, value]]
  })
  return Object.fromEntries(resolved)
}

const readEnvFile = async (
  { parsed, at }: Located<EnvFileEntry>,
  { folder, env, readFile }: ResolveContext,
): Promise<ChildVariable[]> => {
  // An absolute path can only be read inside a running node.
  if (env === undefined && posix.isAbsolute(parsed.path)) return []
  const path = posix.isAbsolute(parsed.path) ? parsed.path : posix.join(folder, parsed.path)
  const { text, problem, isAbsent } = await tryReadText(path, readFile)
  if (isAbsent && !parsed.required) return []
  if (text === undefined) return report(at, `cannot read ${path}: ${problem}`) ?? []
  const lines = parseEnvFile(path, text, at.source)
  const label = 'the variable on this line'
  return lines.map(({ line, ...pair }) => ({ ...pair, label, at: atLine(at, path, line) }))
}

const inheritFromNode = (
  { name, label = name, at }: ChildVariable,
  { env }: ResolveContext,
): string | undefined => {
  if ((IDENTITY_VARIABLES as readonly string[]).includes(name)) return `\${${name}}`
  if (env === undefined) return undefined
  const value = Object.hasOwn(env, name) ? env[name] : undefined
  if (value === undefined)
    return warn(at, `${label} is not set in the node and is ignored`) as undefined
  if (name.startsWith('SERFNODE_TOKEN') || /SN1-/i.test(value)) {
    return report(at, `${label} contains the cluster token, which must not be passed to a child`)
  }
  if (stripQuotes(value) !== value) warn(at, `${label} ${QUOTED_VALUE_WARNING}`)
  return value
}

const QUOTED_VALUE_WARNING =
  'has quotes around its value in the node, and the child receives them too; "docker run --env-file" keeps quotes, so remove them from that file'

const atLine = ({ source }: YamlValue, file: string, line: number): YamlValue => ({
  node: { range: [0, 0, 0] },
  path: '',
  source: { ...source, file, positionAt: () => ({ line }) },
})
