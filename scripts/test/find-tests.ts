import { readFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { ROOT } from '../setup/paths.ts'
import { type CompiledTests, compileTests } from './compile.ts'
import { checkImports, parseDeclaration, type TestFile } from './declaration.ts'

/** The test files whose path contains one of `parts`, or all if there are no parts. */
export const findTests = async (parts: readonly string[] = []): Promise<string[]> => {
  const entries = await readdir(join(ROOT, 'test'), { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile() && entry.name.endsWith('.test.ts'))
    .map((entry) => relative(ROOT, join(entry.parentPath, entry.name)))
    .filter((path) => parts.length === 0 || parts.some((part) => path.includes(part)))
    .sort()
}

export const readSource = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

/** Compiles test files and validates their declarations. The caller must call `compiled.remove()`. */
export const loadTests = async (
  paths: readonly string[],
): Promise<{ files: TestFile[]; compiled: CompiledTests }> => {
  const files = paths.map((path) => parseDeclaration(path, readSource(path)))
  const compiled = await compileTests(paths)
  try {
    for (const file of files) checkImports(file, compiled.imports(file.path))
  } catch (error) {
    compiled.remove()
    throw error
  }
  return { files, compiled }
}
