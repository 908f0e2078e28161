import { createRequire } from 'node:module'
import { join } from 'node:path'
import { findInstalledFile } from '../installed-files.ts'

/**
 * What `find` gets from the packages of the project in `dir`, else from those of this installation;
 * undefined where it throws or finds nothing in either, as in the image.
 */
export const findInstalled = <Found>(
  dir: string,
  find: (require: NodeJS.Require) => Found | undefined,
): Found | undefined => {
  for (const from of [join(dir, 'package.json'), import.meta.url]) {
    try {
      const found = find(createRequire(from))
      if (found !== undefined) return found
    } catch {
      // Not installed there.
    }
  }
  return undefined
}

/** What `import ... from 'serfnode'` means in a checkout: the source, types and all. */
const source = (): string | undefined => findInstalledFile('src/api/client/index.ts')

/** The same for the bundler; undefined in the image, which has neither source nor package. */
export const clientModulePath = (): string | undefined =>
  source() ?? findInstalledFile('dist/client/index.js')

/** The same for the compiler, which finds no types beside a module that a path leads to. */
export const clientTypesPath = (): string | undefined =>
  source() ?? findInstalledFile('dist/client/index.d.ts')
