// Rebuilds the bundles when a source has changed: the CLI, and those that it builds the image from.
// Plain JavaScript, so that a compiler is loaded only in that case.
import { readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = dirname(dirname(fileURLToPath(import.meta.url)))

/**
 * Whether every file in dist/sources.json, which `bundle` writes, still has its recorded modification time.
 * An earlier time counts as a change too.
 */
const isFresh = () => {
  try {
    const sources = JSON.parse(readFileSync(join(root, 'dist/sources.json'), 'utf8'))
    return Object.entries(sources).every(
      ([file, changedMs]) => statSync(join(root, file)).mtimeMs === changedMs,
    )
  } catch {
    // There is no list yet, or a file is gone.
    return false
  }
}

/** Enables importing TypeScript. Returns false if tsx is not installed. */
export const loadTypeScript = async () => {
  try {
    const { register } = await import('tsx/esm/api')
    // By default tsx reads the tsconfig.json of the current folder, which is the user's.
    register({ tsconfig: false })
    return true
  } catch {
    return false
  }
}

/** Returns the path of the CLI: the bundle, or its source if dist/ is not writable. */
export const freshCommand = async () => {
  const bundled = join(root, 'dist/cli.cjs')
  if (isFresh()) return bundled
  if (!(await loadTypeScript())) {
    throw new Error('its dependencies are missing; run `npm ci` in the checkout first')
  }
  const { bundle } = await import('./setup/bundle.ts')
  try {
    await bundle()
    return bundled
  } catch (error) {
    if (!['EACCES', 'EROFS', 'EPERM'].includes(error.code)) throw error
    return join(root, 'src/cli/main.ts')
  }
}
