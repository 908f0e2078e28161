// Joins the tar streams of several volumes into one archive, and divides it again.
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { CommandError } from '../../../lib/command-error.ts'
import { type ArchiveManifest, listArchivedNames, parseManifest } from './manifest.ts'
import {
  damagedError,
  END_MARK,
  requireWholeTar,
  type TarEntry,
  type TarReader,
} from './tar-reader.ts'

const MANIFEST_FILE = 'serfnode-manifest.json'
/** A tail of zeros, as a crash leaves it, would pass for tar's own end mark. */
const END_FILE = 'serfnode-end'
const MAX_MANIFEST_BYTES = 16 << 20

export const archivedFolder = (volume: string): string => `volumes/${volume}`

/** Without the end mark. */
const packText = async (name: string, text: string, time: string): Promise<Buffer> => {
  const tar = pack()
  tar.entry({ name, mtime: new Date(time) }, text)
  tar.finalize()
  return (await buffer(Readable.from(tar))).subarray(0, -END_MARK.length)
}

/** A stream reports its failure only at its end. */
const drain = async (chunks: AsyncIterable<unknown>): Promise<void> => {
  for await (const _ of chunks);
}

/** `readVolume` yields a whole tar archive that has the volume in its `archivedFolder`. */
export async function* joinArchive(
  manifest: ArchiveManifest,
  readVolume: (name: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer> {
  const text = `${JSON.stringify(manifest, undefined, 2)}\n`
  // An archive that an import would refuse must fail today, and not on the day that it is needed.
  parseManifest(text)
  yield await packText(MANIFEST_FILE, text, manifest.created)
  for (const name of listArchivedNames(manifest)) yield* requireWholeTar(readVolume(name), false)
  yield Buffer.concat([await packText(END_FILE, '', manifest.created), END_MARK])
}

/** Undefined for the archive of a single volume, of which it then has read nothing. */
export const readManifest = async (reader: TarReader): Promise<ArchiveManifest | undefined> => {
  const start = `${MANIFEST_FILE}\0`
  const entry = `${await reader.peek(start.length)}` === start && (await reader.next())
  if (!entry) return undefined
  if (entry.size > MAX_MANIFEST_BYTES) throw damagedError('its manifest is too large')
  return parseManifest((await buffer(reader.content(entry))).toString('utf8', 0, entry.size))
}

const isWithin = (path: string, volume: string): boolean =>
  `${path}/`.startsWith(`${archivedFolder(volume)}/`) && !path.split(/[/\0]/).includes('..')

const strayError = (path: string): CommandError =>
  new CommandError('failed', `the archive's entry ${path.slice(0, 200)} is outside its volume`)

/**
 * Passes a whole tar archive of each volume to `writeVolume`, which may leave it unread. Resolves only if the
 * archive was complete.
 */
export const splitArchive = async (
  reader: TarReader,
  manifest: ArchiveManifest,
  writeVolume: (name: string, tar: AsyncIterable<Buffer>) => Promise<void>,
): Promise<void> => {
  const names = listArchivedNames(manifest)
  async function* readVolume(name: string): AsyncGenerator<Buffer> {
    yield* reader.entries(({ path, linked }) => {
      if (!isWithin(path, name)) return false
      if (linked !== undefined && !isWithin(linked, name)) throw strayError(path)
      return true
    })
    yield END_MARK
  }
  const expect = (path: string, entry: TarEntry | undefined): void => {
    const found = entry?.path ?? END_FILE
    if (entry?.path === path) return
    const isKnown = found === END_FILE || names.some((name) => isWithin(found, name))
    throw isKnown ? damagedError(`${path} is missing`) : strayError(found)
  }
  for (const name of names) {
    expect(`${archivedFolder(name)}/`, await reader.peekEntry())
    const tar = readVolume(name)
    await writeVolume(name, tar)
    await drain(tar)
  }
  expect(END_FILE, await reader.next())
  if (await reader.next()) throw damagedError('it has entries after its end')
  await drain(reader.rest())
}
