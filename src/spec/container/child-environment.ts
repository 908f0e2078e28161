import { posix } from 'node:path'
import { stripQuotes } from '../../lib/strings.ts'
import { tryReadText } from '../yaml/read-file.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, warn, type YamlValue } from '../yaml/yaml-value.ts'
import type { RawChild } from './child-keys.ts'
import { parseEnvFile } from './env-file.ts'
import type { EnvFileEntry } from './env-file-key.ts'
import type { FileResolveContext } from './injected-files.ts'
import type { KeyValueEntry } from './key-values.ts'
import { IDENTITY_VARIABLES } from './variables.ts'

export type ResolveContext = FileResolveContext & {
  readFile: (path: string) => Promise<string>
}

/** `called`: what messages say for the name, which in an env_file may be a piece of a value. */
type Found = KeyValueEntry & { called?: string }

/** env_file, then environment, then `serfnode.environment`: the later wins. */
export const resolveChildEnvironment = async (
  { environment = [], env_file = [] }: Partial<RawChild>,
  ofNode: readonly KeyValueEntry[],
  around: ResolveContext,
): Promise<Record<string, string>> => {
  const files: Found[] = []
  for (const file of env_file) files.push(...(await readEnvFile(file, around)))
  const pairs: Found[] = [...files, ...environment, ...ofNode]
  const resolved = pairs.flatMap((pair): [string, string][] => {
    const value = pair.value ?? takeFromNode(pair, around)
    return value === undefined ? [] : [[pair.name, value]]
  })
  return Object.fromEntries(resolved)
}

const readEnvFile = async (
  { is, at }: Located<EnvFileEntry>,
  { folder, env, readFile }: ResolveContext,
): Promise<Found[]> => {
  // What is absolute exists only in the node.
  if (env === undefined && posix.isAbsolute(is.path)) return []
  const path = posix.isAbsolute(is.path) ? is.path : posix.join(folder, is.path)
  const { text, problem, isAbsent } = await tryReadText(path, readFile)
  if (isAbsent && !is.required) return []
  if (text === undefined) return report(at, `cannot read ${path}: ${problem}`) ?? []
  const lines = parseEnvFile(path, text, at.source)
  const called = 'the variable of this line'
  return lines.map(({ line, ...pair }) => ({ ...pair, called, at: placeInFile(at, path, line) }))
}

const takeFromNode = (
  { name, called = name, at }: Found,
  { env }: ResolveContext,
): string | undefined => {
  if ((IDENTITY_VARIABLES as readonly string[]).includes(name)) return `\${${name}}`
  if (env === undefined) return undefined
  const value = Object.hasOwn(env, name) ? env[name] : undefined
  if (value === undefined)
    return warn(at, `${called} is not set in the node; left out`) as undefined
  if (name.startsWith('SERFNODE_TOKEN') || /SN1-/i.test(value)) {
    return report(at, `${called} holds the cluster's token, which no child may have`)
  }
  if (stripQuotes(value) !== value) warn(at, `${called} ${IN_QUOTES}`)
  return value
}

const IN_QUOTES =
  'has quotes around its value in the node, which the child gets too; "docker run --env-file" keeps them, so leave them out there'

const placeInFile = ({ source }: YamlValue, file: string, line: number): YamlValue => ({
  node: { range: [0, 0, 0] },
  path: '',
  source: { ...source, file, place: () => ({ line }) },
})
