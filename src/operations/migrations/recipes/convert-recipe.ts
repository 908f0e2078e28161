// Up to 1.18.0. Converts the folder into which `init` copied a whole recipe.
// Replacing compose.yaml is the one step that changes what `up` does. Old files are moved, never deleted.

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { parse } from 'yaml'
import { listFiles, readFileIfExists, writeDurable } from '../../../lib/files.ts'
import { findRecipe } from '../../init/installed-recipe.ts'
import { type CopiedRecipe, convertCompose } from './convert-compose.ts'
import { findCopiedRecipe } from './copied-recipes.ts'
import { findDockerfileEdits } from './dockerfile-edits.ts'

/** `oldFiles` is absent if there was nothing to convert. `lost` are the edits that no longer apply. */
export type ConvertedRecipe = { folder: string; oldFiles?: string; lost: string[] }

/** Holds the old files until all are there, so a repeated command knows that it must go on. */
const UNFINISHED = 'old-files.unfinished'

/** Undefined if neither `dir` nor its folder `name` has that recipe. */
export const convertRecipe = async (
  name: string,
  dir: string,
): Promise<ConvertedRecipe | undefined> => {
  const copied: CopiedRecipe = parse(
    await readFile(join(await findRecipe(name), 'copied.yaml'), 'utf8'),
  )
  for (const folder of [join(dir, name), dir]) {
    const compose = await readFile(join(folder, 'compose.yaml'), 'utf8').catch(() => '')
    const isReplaced = new RegExp(`^[^#]*\\bserfnode:${name}\\b`, 'm').test(compose)
    if (isReplaced && !existsSync(join(folder, UNFINISHED))) return { folder, lost: [] }
    if (isReplaced || (compose && findCopiedRecipe(folder) === name))
      return convertFolder(name, folder, copied, isReplaced)
  }
  return undefined
}

const convertFolder = async (
  name: string,
  folder: string,
  copied: CopiedRecipe,
  isReplaced: boolean,
) => {
  const kept = join(folder, UNFINISHED)
  // Git may have undone an interrupted conversion.
  if (!isReplaced && existsSync(join(kept, 'Dockerfile'))) await nameOldFiles(folder)
  const read = async (file: string): Promise<string> =>
    (await readFileIfExists(join(folder, file))) ?? (await readFileIfExists(join(kept, file))) ?? ''
  const file = join(folder, 'compose.yaml')
  const old = await readFile(join(isReplaced ? kept : folder, 'compose.yaml'), 'utf8')
  const edits = findDockerfileEdits(toPlainText(await read('Dockerfile')), copied.dockerfile)
  const compose = convertCompose(toPlainText(old), { ...edits, name, file, copied })
  const lost = [...compose.lost, ...edits.lost]

  // The Dockerfile copied these folders whole, and so also what the owner has added to them.
  const programs = Object.keys(copied.programs)
  const folders = new Set(programs.map(dirname).filter((path) => path !== '.'))
  const files = new Set(programs)
  for (const root of [folder, kept])
    for (const path of folders)
      if (existsSync(join(root, path)))
        for (const each of await listFiles(root, path)) files.add(each)
  for (const path of files)
    if (!copied.programs[path]) lost.push(`${path}: added`)
    else if (hashOf(await read(path)) !== copied.programs[path]) lost.push(`${path}: changed`)

  if (!isReplaced) {
    const mode = (await stat(file)).mode & 0o777
    await mkdir(kept, { recursive: true })
    await writeDurable(join(kept, 'compose.yaml'), old, mode)
    await writeDurable(file, compose.text.replaceAll('\n', /\r\n/.test(old) ? '\r\n' : '\n'), mode)
  }
  for (const path of new Set(['Dockerfile', ...programs.map((each) => each.replace(/\/.*/, ''))]))
    if (existsSync(join(folder, path))) await rename(join(folder, path), join(kept, path))
  return { folder, oldFiles: await nameOldFiles(folder), lost }
}

const nameOldFiles = async (folder: string): Promise<string> => {
  let path = join(folder, 'old-files')
  for (let count = 2; existsSync(path); count++) path = join(folder, `old-files-${count}`)
  await rename(join(folder, UNFINISHED), path)
  return path
}

const toPlainText = (text: string): string => text.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n')

const hashOf = (text: string): string =>
  createHash('sha256').update(toPlainText(text)).digest('hex').slice(0, 16)
