// One file for each removed container. Its name has all that retention needs, so there is no index:
//
//   SEQUENCE+CONTAINER+BYTES+(failed|ended)+PROJECT+SERVICE.log
//
// The first line describes the container, and the second has its lines, both as JSON.
import { mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { createSerialQueue } from '../../lib/async.ts'
import { removePath, writeAtomic } from '../../lib/files.ts'
import { type PreviousLog, PreviousLogSchema } from '../../spec/task/previous-log.ts'
import { findExcessLogs, type RetainedLog } from './log-retention.ts'

const FILE_NAME = /^(\d+)\+(\w+)\+(\d+)\+(failed|ended)\+([\w.-]+)\+([\w.-]+)\.log$/

type LogFile = RetainedLog & { name: string; sequence: number; id: string }

const parseFileName = (name: string): LogFile | undefined => {
  const [, sequence, id, bytes, kind, project = '', service = ''] = FILE_NAME.exec(name) ?? []
  if (!id) return undefined
  const failed = kind === 'failed'
  return { name, sequence: Number(sequence), id, bytes: Number(bytes), failed, project, service }
}

export const createLogStore = (folder: string) => {
  const inTurn = createSerialQueue()

  /** The oldest first. Removes what an interrupted write has left. */
  const list = async (): Promise<LogFile[]> => {
    const names = await readdir(folder).catch((error: NodeJS.ErrnoException) =>
      error.code === 'ENOENT' ? [] : Promise.reject(error),
    )
    for (const name of names) if (name.endsWith('.new')) await removePath(join(folder, name))
    return names
      .flatMap((name) => parseFileName(name) ?? [])
      .sort((a, b) => a.sequence - b.sequence)
  }

  const remove = async (files: readonly LogFile[]): Promise<void> => {
    for (const { name } of files) await removePath(join(folder, name))
  }

  const save = async ({ lines, ...header }: PreviousLog): Promise<void> => {
    const { id, failed, project, service } = header
    const files = await list()
    // A removal that is repeated may find the log half deleted.
    const earlier = files.filter((file) => file.id === id)
    if (earlier.length > 0 && lines.length === 0) return
    const text = `${JSON.stringify(header)}\n${JSON.stringify(lines)}\n`
    const sequence = (files.at(-1)?.sequence ?? 0) + 1
    const parts = [
      sequence,
      id,
      Buffer.byteLength(text),
      failed ? 'failed' : 'ended',
      project,
      service,
    ]
    const file = parseFileName(`${parts.join('+')}.log`)
    if (!file) throw new Error('its labels name no valid service')
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await writeAtomic(join(folder, file.name), text, 0o600)
    await remove([...earlier, ...findExcessLogs([...files.filter((each) => each.id !== id), file])])
  }

  return {
    list: (): Promise<LogFile[]> => inTurn(list),
    save: (log: PreviousLog): Promise<void> => inTurn(() => save(log)),
    delete: (matches: (file: LogFile) => boolean): Promise<void> =>
      inTurn(async () => remove((await list()).filter(matches))),
    /** Undefined if the file has just been evicted, or was damaged by a power cut. */
    async read({ name }: LogFile, withLines: boolean): Promise<PreviousLog | undefined> {
      try {
        const content = await readFile(join(folder, name))
        const headerEnd = content.indexOf('\n')
        return v.parse(PreviousLogSchema, {
          ...JSON.parse(content.toString('utf8', 0, headerEnd)),
          lines: withLines ? JSON.parse(content.toString('utf8', headerEnd)) : [],
        })
      } catch {
        return undefined
      }
    },
  }
}
