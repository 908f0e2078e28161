// The build of a recipe: Serfnode's Dockerfile and programs, with the project's settings and scripts.
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { FolderEntry } from '../../drivers/docker/buildkit/file-sync.ts'
import { stableHash } from '../../lib/hash.ts'
import { recipeOf } from '../../spec/compose/load/load-context.ts'
import type { ComposeBuild } from '../../spec/compose/model.ts'
import { packEntries } from '../build/build-context.ts'
import { byBytes, listContext, readIgnoreRules, shareDockerfile } from '../build/context-folder.ts'
import { findRecipeBuild, PROJECT_PATHS, VOLUME_RECIPE } from '../init/installed-recipe.ts'

export const readRecipeSource = async (recipe: string, dir: string) => {
  const installed = await findRecipeBuild(recipe)
  const dockerfile = await readFile(join(installed, 'Dockerfile'), 'utf8')
  const entries: (FolderEntry & { dir: string })[] = []
  // BuildKit skips a file with a known size and time, and all versions of Serfnode's image have one time.
  const mtime = new Date()
  for await (const entry of listContext(installed, { rules: PROJECT_PATHS.join('\n') }))
    entries.push({ ...entry, dir: installed, mode: fixedMode(entry), mtime })
  if (recipe !== VOLUME_RECIPE) {
    const own = { rules: await readIgnoreRules(dir), only: PROJECT_PATHS }
    for await (const entry of listContext(dir, own))
      entries.push({ ...entry, dir, mode: fixedMode(entry) })
  }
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

/** Equal on every machine, and unchanged by what only another target of the Dockerfile reads. */
export const hashRecipeInputs = async (
  { context, dockerfile: name, target, args = {}, labels, platforms }: ComposeBuild,
  platform: string | undefined,
): Promise<string> => {
  const { dockerfile, folders } = await readRecipeSource(recipeOf(name) ?? '', context)
  const lines = listInstructions(dockerfile, target)
  const sources = lines.flatMap((line) => (/^COPY /.test(line) ? line.split(' ').slice(1, -1) : []))
  const isCopied = ({ path }: FolderEntry) =>
    sources.some((source) => path.startsWith(source.replace(/^\.(\/|$)|[*?[].*/g, '')))
  const files = await Promise.all(folders.context().filter(isCopied).map(describeEntry))
  const declared = lines.flatMap((line) => /^ARG (\w+)/.exec(line)?.[1] ?? [])
  const values = declared.map((arg) => args[arg])
  return stableHash({ lines, files: files.flat(), values, labels, platforms, platform })
}

/** Those before the first stage, and those of the target and the stages that it uses. */
export const listInstructions = (dockerfile: string, target: string | undefined): string[] => {
  const text = dockerfile.replace(/^\s*#.*\n/gm, '').replace(/\\\n/g, ' ')
  const [head = '', ...stages] = text.split(/^(?=FROM )/m)
  const collect = (name: string): string[] =>
    stages.filter((stage) => /^FROM .* AS (\S+)/.exec(stage)?.[1] === name).flatMap(withParents)
  const withParents = (stage: string): string[] => [
    ...[...stage.matchAll(/(?:^FROM |--from=)(\S+)/g)].flatMap(([, name = '']) => collect(name)),
    stage,
  ]
  const used = target ? collect(target) : stages.slice(-1).flatMap(withParents)
  return [head, ...used].flatMap((part) => part.replace(/[ \t]+/g, ' ').match(/\S.*/g) ?? [])
}

/** Git keeps no empty folder, so folders do not count. */
const describeEntry = async (entry: FolderEntry): Promise<string[]> => {
  if (entry.type !== 'file') return entry.type === 'symlink' ? [entry.path, entry.target] : []
  const hash = createHash('sha256')
  for await (const chunk of entry.read()) hash.update(chunk)
  return [entry.path, `${entry.mode} ${hash.digest('hex')}`]
}

/** Programs have no extension. A first-start script is sourced unless it is executable. */
const isExecutable = ({ path, mode }: FolderEntry): boolean =>
  /\/[^./]+$/.test(path) || (/^initdb\/.*\.sh$/.test(path) && (mode & 0o100) !== 0)

/** Another umask must not make another image. */
const fixedMode = (entry: FolderEntry): number =>
  entry.type !== 'file' || isExecutable(entry) ? 0o755 : 0o644
