import { posix } from 'node:path'
import { tryReadText } from '../yaml/read-file.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, type YamlValue } from '../yaml/yaml-value.ts'
import type { ResolveContext } from './child-environment.ts'

/**
 * As Docker takes them: `label=disable`, and the text of a seccomp profile in the place of its file. Both `:`
 * and `=` may stand after the name.
 */
export const resolveSecurityOptions = async (
  written: readonly Located<string>[],
  around: ResolveContext,
): Promise<string[]> => {
  const found = await Promise.all(
    written.map(async ({ is, at }) => {
      const [, name, value] = /^([\w-]+)(?:[=:](.+))?$/.exec(is) ?? []
      if (name === undefined) return report(at, `"${is}" is not a security option`)
      if (value === undefined) return name
      const isProfile = name === 'seccomp' && value !== 'unconfined' && value !== 'builtin'
      if (!isProfile) return `${name}=${value}`
      const profile = await readProfile(value, at, around)
      return profile && `seccomp=${profile}`
    }),
  )
  return found.filter((option) => option !== undefined)
}

const readProfile = async (
  path: string,
  at: YamlValue,
  { folder, env, readFile }: ResolveContext,
): Promise<string | undefined> => {
  const isOfNode = posix.isAbsolute(path)
  // What is absolute exists only in the node.
  if (env === undefined && isOfNode) return undefined
  const file = isOfNode ? path : posix.join(folder, path)
  const { text, problem } = await tryReadText(file, readFile)
  if (text === undefined) return report(at, `cannot read ${file}: ${problem}`)
  try {
    return JSON.stringify(JSON.parse(text))
  } catch {
    return report(at, `${file} is not valid JSON, expected a seccomp profile`)
  }
}
