// Streams a copy of a volume as a tar archive from and to an engine.

import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { type AttachedHelper, startAttachedHelper } from '../../../runtime/attached-helper.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { VolumeCopyError, type VolumeEngine } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { toVolumeAccess } from '../../../runtime/volumes/copies/workspace.ts'

/** `prefix` is the volume's folder in the archive. `folder` is the part of the volume that is read. */
export type TarSubject = { volume: string; prefix?: string; folder?: string }

const ROOT = '/archive'
const PACK = embedScript('./pack.sh', import.meta.url)
export const UNPACK = embedScript('./unpack.sh', import.meta.url)

/** The helper has no other volume, so whatever an archive says, it reaches no other data. */
const startTar = (
  { docker, image }: VolumeEngine,
  purpose: 'export' | 'import',
  { volume, prefix, folder = '' }: TarSubject,
  signal: AbortSignal,
): Promise<AttachedHelper> => {
  const isExport = purpose === 'export'
  const access = toVolumeAccess(isExport ? { read: [volume] } : { write: [volume] })
  const Target = prefix ? `${ROOT}/${prefix}` : ROOT
  const host = { ...access, Mounts: (access.Mounts ?? []).map((mount) => ({ ...mount, Target })) }
  const command = ['sh', '-ec', isExport ? PACK : UNPACK, 'sh', `${ROOT}/${folder}`, prefix ?? '.']
  return startAttachedHelper(docker, { purpose, image, command, host }, signal)
}

/** The engine creates an empty volume, without labels, in place of one that was deleted. */
const assertIsCopy = async ({ docker, name }: VolumeEngine, volume: string): Promise<void> => {
  if ((await inspectVolumeIfExists(docker, volume))?.Labels[LABEL.copyOf] === undefined)
    throw new VolumeCopyError(`the copy ${volume} is gone from ${name}`)
}

export async function* readArchive(
  engine: VolumeEngine,
  subject: TarSubject,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const helper = await startTar(engine, 'export', subject, signal)
  try {
    await assertIsCopy(engine, subject.volume)
    yield* helper.output
  } finally {
    await helper.close()
  }
}

export const writeArchive = async (
  engine: VolumeEngine,
  subject: TarSubject,
  archive: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> => {
  const helper = await startTar(engine, 'import', subject, signal)
  const source = Readable.from(archive, { objectMode: false })
  try {
    await assertIsCopy(engine, subject.volume)
    source.pipe(helper.input)
    await Promise.all([text(helper.output), finished(source)])
  } finally {
    source.destroy()
    await helper.close()
  }
}
