// The JSON files in which a node keeps its state. No damage to one may stop the node or pass
// unnoticed: the file is set aside under another name, and what is still valid takes its place.
import { link, mkdir, readdir, readFile, rename, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import * as v from 'valibot'
import { SerfnodeError } from './errors.ts'
import { removePath, writeDurable } from './files.ts'
import { isJsonObject } from './json-schemas.ts'

class StateFileError extends SerfnodeError<'newer'> {}

/** Returns `json` itself if all of it is valid, a copy with the valid part, or undefined. */
export type Salvage<Content> = (json: unknown) => Content | undefined

/** `content` is undefined if the file is missing, or nothing of it is valid. */
export type StateFile<Content> = { content: Content | undefined; isDamaged: boolean }

/** `copy` is absent if the file could not be renamed. `at` is in Unix ms. */
export type DamagedFile = { path: string; copy?: string; at: number }

type DamageListener = (file: DamagedFile, cause: string) => void

/** The highest value of a file's field `format` that this release reads. */
export const STATE_FORMAT = 1

const MAX_COPIES = 3
const COPY_PATTERN = /^(.+)\.damaged-(\d+)$/
/** These say nothing about the file. */
const TRANSIENT_ERRORS = ['EMFILE', 'ENFILE', 'ENOMEM', 'EINTR', 'EAGAIN']

const listeners = new Set<DamageListener>()

/** Calls `listener` for each damaged file that this process finds. Returns how to stop that. */
export const onDamagedFile = (listener: DamageListener): (() => void) => {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Throws StateFileError for a file of a newer format, which stays as it is. */
export const readStateFile = async <Content>(
  path: string,
  salvage: Salvage<Content>,
): Promise<StateFile<Content>> => {
  const read = await readJson(path)
  if (!read) return { content: undefined, isDamaged: false }
  if ('problem' in read) {
    await setAside(path, read.problem)
    return { content: undefined, isDamaged: true }
  }
  assertKnownFormat(path, read.json)
  const content = salvage(read.json)
  if (content === read.json) return { content, isDamaged: false }
  if (content === undefined) await setAside(path, 'it has the wrong content')
  else await keepValidPart(path, content)
  return { content, isDamaged: true }
}

/** Only root may read the file. It is on disk when this resolves. */
export const writeStateFile = async (path: string, content: unknown): Promise<void> => {
  const text = `${JSON.stringify(content)}\n`
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await writeDurable(path, text, 0o600)
}

/** Renames a damaged file, removes its oldest copies, and tells the listeners. Never rejects. */
export const setAside = async (path: string, cause: string, move = rename): Promise<void> => {
  const earlier = (await listDamagedFiles(dirname(path))).filter(isSameKindAs(path))
  // The copy must sort last even if the clock has been set back.
  const at = Math.max(Date.now(), ...earlier.map((file) => file.at + 1))
  const copy = `${path}.damaged-${at}`
  const isMoved = await succeeds(move(path, copy))
  for (const old of isMoved ? earlier.slice(0, 1 - MAX_COPIES) : []) {
    await succeeds(removePath(old.copy))
  }
  for (const listener of listeners) listener({ path, at, ...(isMoved && { copy }) }, cause)
}

/** The copies in a folder, the oldest first. */
export const listDamagedFiles = async (folder: string): Promise<Required<DamagedFile>[]> => {
  const names = await readdir(folder).catch(() => [])
  return names
    .flatMap((name) => {
      const [, original, at] = COPY_PATTERN.exec(name) ?? []
      if (original === undefined) return []
      return { path: join(folder, original), copy: join(folder, name), at: Number(at) }
    })
    .sort((a, b) => a.at - b.at)
}

/** For a file that is valid only as a whole. */
export const salvageWhole =
  <Schema extends v.GenericSchema>(schema: Schema): Salvage<v.InferInput<Schema>> =>
  (json) =>
    isJsonObject(json) && v.is(schema, json) ? json : undefined

/** For a list of independent items. */
export const salvageItems =
  <Item>(isValid: (item: unknown) => item is Item): Salvage<Item[]> =>
  (json) => {
    if (!Array.isArray(json)) return undefined
    const valid = json.filter(isValid)
    return valid.length === json.length ? json : valid
  }

/** For an object of independent entries. */
export const salvageEntries =
  <Schema extends v.GenericSchema>(schema: Schema): Salvage<Record<string, v.InferInput<Schema>>> =>
  (json) => {
    if (!isJsonObject(json)) return undefined
    const entries = Object.entries(json)
    const valid = entries.filter(([, entry]) => isJsonObject(entry) && v.is(schema, entry))
    return valid.length === entries.length ? json : Object.fromEntries(valid)
  }

/** A problem never quotes the file, which may hold secrets. Undefined if there is no file. */
export const readJson = async (
  path: string,
): Promise<{ json: unknown } | { problem: string } | undefined> => {
  try {
    // Reading a pipe would never end.
    if (!(await stat(path)).isFile()) return { problem: 'it is not a file' }
    return { json: JSON.parse(await readFile(path, 'utf8')) }
  } catch (error) {
    if (error instanceof SyntaxError) return { problem: 'it is not valid JSON' }
    const { code = 'unknown error' } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined
    if (TRANSIENT_ERRORS.includes(code)) throw error
    return { problem: `it cannot be read: ${code}` }
  }
}

const assertKnownFormat = (path: string, json: unknown): void => {
  const format = isJsonObject(json) ? json['format'] : undefined
  if (typeof format !== 'number' || format <= STATE_FORMAT) return
  throw new StateFileError(
    'newer',
    `${path} was written by a newer version of Serfnode; install it`,
  )
}

/** With a hard link as the copy, the valid part survives a crash or a full disk at any step. */
const keepValidPart = async (path: string, content: unknown): Promise<void> => {
  await setAside(path, 'some of its records are invalid', link)
  await succeeds(writeStateFile(path, content))
}

/** Files whose names differ only in a number share one limit. */
const isSameKindAs = (path: string) => {
  const kindOf = (file: string): string => basename(file).replaceAll(/\d+/g, '')
  return (other: DamagedFile): boolean => kindOf(other.path) === kindOf(path)
}

/** On a disk that is full or read-only, the node goes on from memory. */
const succeeds = (action: Promise<unknown>): Promise<boolean> =>
  action.then(
    () => true,
    () => false,
  )
