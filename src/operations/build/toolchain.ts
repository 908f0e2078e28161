import { createRequire } from 'node:module'
import { join } from 'node:path'
import { findInstalledFile } from '../installed-files.ts'

/**
 * Calls `find` with the `require` of the project in `dir`, then with that of this installation.
 * Undefined if it throws or finds nothing in both, as happens inside the Serfnode image.
 */
export const findInstalled = <T>(
  dir: string,
  find: (require: NodeJS.Require) => T | undefined,
): T | undefined => {
  for (const from of [join(dir, 'package.json'), import.meta.url]) {
    try {
      const result = find(createRequire(from))
      if (result !== undefined) return result
    } catch {
      // Not installed here; try the next location.
    }
  }
  return undefined
}

/** In a checkout, `import ... from 'serfnode'` resolves to the TypeScript source. */
const clientSourcePath = (): string | undefined => findInstalledFile('src/api/client/index.ts')

/**
 * The client module for the bundler. Undefined inside the image, which has neither source nor
 * package.
 */
export const clientModulePath = (): string | undefined =>
  clientSourcePath() ?? findInstalledFile('dist/client/index.js')

/**
 * The client's types for the compiler, which does not find them next to a module mapped by `paths`.
 */
export const clientTypesPath = (): string | undefined =>
  clientSourcePath() ?? findInstalledFile('dist/client/index.d.ts')
