import { existsSync, readdirSync, statSync } from 'node:fs'
import { join, normalize } from 'node:path'
import { SetupError } from '../setup/errors.ts'

export type SourceSelection = {
  /** Files and folders. */
  paths: string[]
  /** Only these files, if given. */
  changed?: string[]
  /** Only files with one of these in their path, if given. */
  parts?: string[]
}

/** The TypeScript files to mutate, in the order of `paths`. Throws `bad_usage` for a missing path. */
export const selectSources = (root: string, { paths, changed, parts }: SourceSelection): string[] =>
  [...new Set(paths.flatMap((path) => listFiles(root, normalize(path))))]
    .filter((path) => path.endsWith('.ts') && !/\.(d|test)\.ts$/.test(path))
    .filter((path) => (changed?.includes(path) ?? true) && hasPart(path, parts))

export const hasPart = (path: string, parts = ['']): boolean =>
  parts.some((part) => path.includes(part))

const listFiles = (root: string, path: string): string[] => {
  if (path.startsWith('..') || !existsSync(join(root, path))) {
    throw new SetupError('bad_usage', `no ${path} in the checkout: give a path such as src/runtime`)
  }
  if (!statSync(join(root, path)).isDirectory()) return [path]
  return readdirSync(join(root, path), { recursive: true, encoding: 'utf8' })
    .map((name) => join(path, name))
    .sort()
}
