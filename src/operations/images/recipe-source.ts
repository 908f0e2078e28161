// The build of a recipe: Serfnode's Dockerfile and programs, with the project's settings and scripts.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { FolderEntry } from '../../drivers/docker/buildkit/file-sync.ts'
import { packEntries } from '../build/build-context.ts'
import { byBytes, listContext, readIgnoreRules, shareDockerfile } from '../build/context-folder.ts'
import { findRecipe, PROJECT_PATHS } from '../init/installed-recipe.ts'

export const readRecipeSource = async (recipe: string, dir: string) => {
  const installed = await findRecipe(recipe)
  const dockerfile = await readFile(join(installed, 'Dockerfile'), 'utf8')
  const entries: (FolderEntry & { dir: string })[] = []
  // BuildKit skips a file with a known size and time, and all versions of Serfnode's image have one time.
  const mtime = new Date()
  for await (const entry of listContext(installed, { rules: PROJECT_PATHS.join('\n') }))
    entries.push({ ...entry, dir: installed, mode: fixedMode(entry), mtime })
  const own = { rules: await readIgnoreRules(dir), only: PROJECT_PATHS }
  for await (const entry of listContext(dir, own))
    entries.push({ ...entry, dir, mode: fixedMode(entry) })
  entries.sort((a, b) => byBytes(a.path.replaceAll('/', '\0'), b.path.replaceAll('/', '\0')))
  return {
    dockerfile,
    dockerfileName: 'Dockerfile',
    hasOwnIgnoreFile: false,
    folders: { context: () => entries, dockerfile: shareDockerfile('Dockerfile', dockerfile) },
    async *tar() {
      yield* packEntries(entries)
    },
  }
}

/** Programs have no extension. A first-start script is sourced unless it is executable. */
const isExecutable = ({ path, mode }: FolderEntry): boolean =>
  /\/[^./]+$/.test(path) || (/^initdb\/.*\.sh$/.test(path) && (mode & 0o100) !== 0)

/** Another umask must not make another image. */
const fixedMode = (entry: FolderEntry): number =>
  entry.type !== 'file' || isExecutable(entry) ? 0o755 : 0o644
