import { compileTests } from '../../scripts/test/compile.ts'

/**
 * Compiles a program of this project for a test that starts it often: tsx adds up to a second to each start.
 * `source` is its path in the checkout.
 */
export const compileProgram = async (source: string): Promise<string> => {
  const compiled = await compileTests([source])
  process.once('exit', compiled.remove)
  return compiled.program(source)
}
