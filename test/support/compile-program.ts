import { compileTests } from '../../scripts/test/compile.ts'

/**
 * A program of this project as JavaScript, for a test that starts it often: with a compiler, each start takes
 * up to a second more. `source` is its path in the checkout.
 */
export const compileProgram = async (source: string): Promise<string> => {
  const compiled = await compileTests([source])
  process.once('exit', compiled.remove)
  return compiled.programOf(source)
}
