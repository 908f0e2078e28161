import { posix } from 'node:path'
import { tryParseJson } from '../../lib/json-schemas.ts'
import { tryReadText } from '../yaml/read-file.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, type YamlValue } from '../yaml/yaml-value.ts'
import type { ResolveContext } from './child-environment.ts'

/**
 * Converts `security_opt` to the form of the Engine API: `name=value`, with the content of a
 * seccomp profile in place of its path. Both `:` and `=` are accepted after the name.
 */
export const resolveSecurityOptions = async (
  raw: readonly Located<string>[],
  context: ResolveContext,
): Promise<string[]> => {
  const options = await Promise.all(
    raw.map(async ({ parsed, at }) => {
      const [, name, value] = /^([\w-]+)(?:[=:](.+))?$/.exec(parsed) ?? []
      if (name === undefined) return report(at, `"${parsed}" is not a security option`)
      if (value === undefined) return name
      const isProfile = name === 'seccomp' && value !== 'unconfined' && value !== 'builtin'
      if (!isProfile) return `${name}=${value}`
      const profile = await readProfile(value, at, context)
      return profile && `seccomp=${profile}`
    }),
  )
  return options.filter((option) => option !== undefined)
}

const readProfile = async (
  path: string,
  at: YamlValue,
  { folder, env, readFile }: ResolveContext,
): Promise<string | undefined> => {
  const isInNode = posix.isAbsolute(path)
  // An absolute path can only be read inside a running node.
  if (env === undefined && isInNode) return undefined
  const file = isInNode ? path : posix.join(folder, path)
  const { text, problem } = await tryReadText(file, readFile)
  if (text === undefined) return report(at, `cannot read ${file}: ${problem}`)
  const profile = tryParseJson(text)
  if (profile !== undefined) return JSON.stringify(profile)
  return report(at, `${file} is not valid JSON, expected a seccomp profile`)
}
