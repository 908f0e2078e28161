import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { isLabId, LAB_FOLDERS, labNames } from './names.ts'
import { isAlive } from './processes.ts'
import { removeLab } from './remove.ts'
import { labFolders, readRecord } from './state.ts'

/** A lab without a record is still being created, or its creator was killed at that moment. */
const CREATION_GRACE_MS = 60_000

/**
 * Removes the labs whose test process is gone, and returns their names. Labs of running tests and those of
 * `npm run lab` stay.
 */
export const sweepLabs = async (): Promise<string[]> => {
  if (process.getuid?.() !== 0) return []
  const swept: string[] = []
  for (const folder of await labFolders()) {
    const id = basename(folder).slice(LAB_FOLDERS.length)
    const record = await readRecord(folder)
    if (record === undefined) {
      const age = Date.now() - (await stat(folder).catch(() => ({ mtimeMs: Date.now() }))).mtimeMs
      if (age < CREATION_GRACE_MS) continue
    } else if (record.owner === undefined || (await isAlive(record.owner))) continue
    const lab = record ?? (isLabId(id) ? { id, data: labNames(id).data } : undefined)
    // A foreign folder with our prefix.
    if (lab === undefined) continue
    await removeLab(lab, folder)
    swept.push(id)
  }
  return swept
}
