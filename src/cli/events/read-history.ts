import { type FileHandle, open, stat } from 'node:fs/promises'
import { type JournalEntry, parseJournalEntry } from '../../events/bus/journal.ts'
import type { EventRecord } from '../../events/bus/types.ts'
import { pause } from '../../lib/time.ts'

const POLL_MS = 200
const CHUNK_BYTES = 256 * 1024

/** Joins journal entries into events, in index order, each with its handler results. */
export const collectEvents = (entries: readonly JournalEntry[]): EventRecord[] => {
  const records = new Map<number, EventRecord>()
  for (const entry of entries) {
    if (entry.kind === 'event') records.set(entry.record.index, entry.record)
    if (entry.kind !== 'handled') continue
    const record = records.get(entry.index)
    if (record) {
      records.set(entry.index, { ...record, handled: [...record.handled, entry.handled] })
    }
  }
  return [...records.values()]
}

/**
 * Yields batches of entries from the agent's journal and, with `follow`, new ones until the signal
 * aborts. The agent rewrites the file now and then, so the entries that it retains are yielded
 * again.
 */
export async function* readHistory(
  path: string,
  { follow, signal }: { follow: boolean; signal: AbortSignal },
): AsyncGenerator<JournalEntry[], void, undefined> {
  let file: FileHandle | undefined
  let offset = 0
  let partialLine = ''
  try {
    while (!signal.aborted) {
      file ??= await openIfExists(path)
      // Check before reading: nothing more is written to a file that has been replaced.
      const isFinalRead = file !== undefined && (await isReplaced(file, path))
      if (file) {
        const { text, end } = await readFrom(file, offset)
        offset = end
        const lines = (partialLine + text).split('\n')
        partialLine = lines.pop() ?? ''
        if (text !== '') yield lines.flatMap((line) => parseJournalEntry(line) ?? [])
      }
      if (!follow) return
      if (isFinalRead) {
        await file?.close()
        file = undefined
        offset = 0
        partialLine = ''
      } else await pause(POLL_MS, signal)
    }
  } finally {
    await file?.close()
  }
}

const openIfExists = async (path: string): Promise<FileHandle | undefined> => {
  try {
    return await open(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

const isReplaced = async (file: FileHandle, path: string): Promise<boolean> => {
  const [opened, current] = await Promise.all([file.stat(), stat(path).catch(() => undefined)])
  return current !== undefined && current.ino !== opened.ino
}

const readFrom = async (
  file: FileHandle,
  start: number,
): Promise<{ text: string; end: number }> => {
  const decoder = new TextDecoder()
  const buffer = Buffer.alloc(CHUNK_BYTES)
  let text = ''
  let end = start
  for (;;) {
    const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, end)
    if (bytesRead === 0) return { text: text + decoder.decode(), end }
    text += decoder.decode(buffer.subarray(0, bytesRead), { stream: true })
    end += bytesRead
  }
}
