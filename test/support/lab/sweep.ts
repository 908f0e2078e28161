import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { isLabId, LAB_FOLDERS, labNames } from './names.ts'
import { isAlive } from './processes.ts'
import { removeLab } from './remove.ts'
import { labFolders, readRecord } from './state.ts'

/** A lab whose record is not written is being made, or its maker was killed at that moment. */
const BEING_MADE_MS = 60_000

/**
 * Removes labs whose test is gone, by its process: those of others that run just now, and those that
 * are up by hand, stay. Gives their names.
 */
export const sweepLabs = async (): Promise<string[]> => {
  if (process.getuid?.() !== 0) return []
  const swept: string[] = []
  for (const folder of await labFolders()) {
    const id = basename(folder).slice(LAB_FOLDERS.length)
    const record = await readRecord(folder)
    if (record === undefined) {
      const age = Date.now() - (await stat(folder).catch(() => ({ mtimeMs: Date.now() }))).mtimeMs
      if (age < BEING_MADE_MS) continue
    } else if (record.owner === undefined || (await isAlive(record.owner))) continue
    const lab = record ?? (isLabId(id) ? { id, data: labNames(id).data } : undefined)
    // A folder that only begins like one of ours.
    if (lab === undefined) continue
    await removeLab(lab, folder)
    swept.push(id)
  }
  return swept
}
