import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { listFiles } from '../../src/lib/files.ts'
import { ROOT } from '../setup/paths.ts'
import { type CompiledTests, compileTests } from './compile.ts'
import { checkImports, parseDeclaration, type TestFile } from './declaration.ts'

/** The test files whose path contains one of `parts`, or all if there are no parts. */
export const findTests = async (parts: readonly string[] = []): Promise<string[]> => {
  return (await listFiles(join(ROOT, 'test')))
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => join('test', file))
    .filter((path) => parts.length === 0 || parts.some((part) => path.includes(part)))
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
