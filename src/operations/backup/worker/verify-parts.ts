// Reads parts of a backup back whole, and checks them as a restore would.
import { CommandError } from '../../../lib/command-error.ts'
import { withProgress } from '../../volumes/archives/archive-files.ts'
import { readManifest, splitArchive } from '../../volumes/archives/set-archive.ts'
import {
  createTarReader,
  damagedError,
  requireWholeTar,
} from '../../volumes/archives/tar-reader.ts'
import { type BackupIndex, type BackupPart, INDEX_FILE, parseIndex } from '../backup-catalog.ts'
import type { Restic } from './restic.ts'
import type { WorkerContext } from './worker-context.ts'

export const readIndex = async (restic: Restic, snapshot: string): Promise<BackupIndex> =>
  parseIndex(await restic.run(['dump', '--no-lock', '--no-cache', snapshot, `/${INDEX_FILE}`]))

/** Throws at its end unless the part has the size that its index gives. */
export async function* readPart(
  part: BackupPart,
  verb: string,
  context: WorkerContext,
): AsyncGenerator<Uint8Array> {
  let bytes = 0
  for await (const chunk of withProgress(
    context.restic.read(part),
    `${part.file}: ${verb}`,
    context,
  )) {
    bytes += chunk.length
    yield chunk
  }
  if (bytes !== part.bytes)
    throw new CommandError('failed', `it has ${bytes} bytes, and not ${part.bytes}`)
}

const verifyPart = async (part: BackupPart, context: WorkerContext): Promise<void> => {
  const content = readPart(part, 'checked', context)
  if (part.type !== 'volumes') {
    for await (const _ of part.type === 'path' ? requireWholeTar(content) : content);
    return
  }
  const reader = createTarReader(content)
  try {
    const manifest = await readManifest(reader)
    if (!manifest) throw damagedError('it has no manifest')
    await splitArchive(reader, manifest, async () => {})
  } finally {
    await reader.close()
  }
}

export const verifyParts = async (
  parts: readonly BackupPart[],
  context: WorkerContext,
): Promise<void> => {
  for (const part of parts)
    await verifyPart(part, context).catch((cause: unknown) => {
      throw new CommandError('failed', `${part.file} cannot be read back, and may be damaged`, {
        cause,
      })
    })
}
