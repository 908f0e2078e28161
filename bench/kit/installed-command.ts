import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DIST, ROOT } from '../../scripts/setup/paths.ts'

/**
 * Copies what the package needs at run time into `folder`, once, and returns its command. That of a
 * checkout also looks for changed sources.
 */
export const installCommand = (folder: string): string => {
  const target = join(folder, 'package')
  if (!existsSync(target)) {
    const built = readdirSync(DIST).flatMap((name) =>
      name.includes('.cache') ? [] : `dist/${name}`,
    )
    for (const path of [
      'package.json',
      'LICENSE',
      'bin',
      'scripts/supported.mjs',
      'image',
      'recipes',
      'templates',
      ...built,
    ])
      cpSync(join(ROOT, path), join(target, path), { recursive: true })
  }
  return join(target, JSON.parse(readFileSync(join(target, 'package.json'), 'utf8')).bin.serfnode)
}
