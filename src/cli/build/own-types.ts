import { findInstalledFile } from '../own-files.ts'

/** What `import ... from 'serfnode'` means in a checkout: the source, types and all. */
const source = (): string | undefined => findInstalledFile('src/client/index.ts')

/** The same for the bundler; undefined in the image, which has neither source nor package. */
export const clientModulePath = (): string | undefined =>
  source() ?? findInstalledFile('dist/client/index.js')

/** The same for the compiler, which finds no types beside a module that a path leads to. */
export const clientTypesPath = (): string | undefined =>
  source() ?? findInstalledFile('dist/client/index.d.ts')
