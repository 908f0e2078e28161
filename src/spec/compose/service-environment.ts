import { type EnvLine, parseEnvFile } from '../container/env-file.ts'
import type { Diagnostics } from '../yaml/config-error.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  isMapping,
  type KeyPath,
} from './compose-value.ts'
import { interpolate, type VariableLookup } from './interpolate.ts'
import type { NormalizeContext } from './normalizers.ts'

type Where = {
  lookup: VariableLookup
  readFile(path: string): Promise<string | undefined>
  findings: Diagnostics
  around: NormalizeContext
}

/** The variables of an env file, each with those before it put in. */
export const parseComposeEnvFile = (
  file: string,
  text: string,
  { lookup, findings }: Pick<Where, 'lookup' | 'findings'>,
): Map<string, string | null> => {
  const replace = (written: string, before: readonly EnvLine[]): string => {
    const known: VariableLookup = (wanted) =>
      lookup(wanted) ?? before.findLast(({ name }) => name === wanted)?.value
    const made = interpolate(written, { lookup: known })
    return 'text' in made ? made.text : written
  }
  const tell = { report: findings.problem, warn: findings.warning }
  const found = parseEnvFile(file, text, { ...tell, replace })
  return new Map(found.map(({ name, value }) => [name, value ?? lookup(name) ?? null]))
}

/** What a service gets: its files, then its own variables, which win. */
export const resolveServiceEnvironment = async (
  service: ComposeMapping,
  path: KeyPath,
  { lookup, readFile, findings, around }: Where,
): Promise<ComposeMapping | undefined> => {
  const all = new Map<string, string | null>()
  for (const one of asList(service['env_file'])) {
    const file = around.resolve(asString(isMapping(one) ? one['path'] : one))
    const text = await readFile(file)
    if (text === undefined) {
      const isNeeded = !isMapping(one) || one['required'] !== false
      if (isNeeded) around.report([...path, 'env_file'], `no such file: ${file}`)
      continue
    }
    for (const [name, value] of parseComposeEnvFile(file, text, { lookup, findings }))
      all.set(name, value)
  }
  for (const [name, value] of asEntries(service['environment'])) {
    all.set(name, value === null ? (lookup(name) ?? null) : asString(value))
  }
  return all.size > 0 ? Object.fromEntries(all) : undefined
}
