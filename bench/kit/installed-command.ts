import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DIST, ROOT } from '../../scripts/setup/paths.ts'

/**
 * Copies what the package needs at run time into `folder`, once, and returns its command. That of a
 * checkout also looks for changed sources.
 */
export const installCommand = (folder: string): string => {
  const target = join(folder, 'package')
  const { bin, files }: { bin: { serfnode: string }; files: string[] } = JSON.parse(
    readFileSync(join(ROOT, 'package.json'), 'utf8'),
  )
  if (!existsSync(target)) {
    const bundles = readdirSync(DIST).flatMap((name) =>
      name.endsWith('.cjs') ? `dist/${name}` : [],
    )
    const listed = files.filter((path) => !path.includes('*'))
    for (const path of ['package.json', 'LICENSE', ...listed, ...bundles])
      cpSync(join(ROOT, path), join(target, path), { recursive: true })
  }
  return join(target, bin.serfnode)
}
