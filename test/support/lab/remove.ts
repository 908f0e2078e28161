import { existsSync } from 'node:fs'
import { readdir, rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../../src/lib/files.ts'
import { eventually } from '../eventually.ts'
import { CREATED_FOLDERS_FILE, labNames } from './names.ts'
import { killInitsBelow } from './processes.ts'
import { runLocally } from './programs.ts'
import { type LabRecord, labFolders } from './state.ts'

const CGROUPS = '/sys/fs/cgroup'
/** Only meant to end a removal that hangs. The engines of a lab hold many files, and the machine may be busy. */
const REMOVAL_TIMEOUT_MS = 600_000

const removeTree = async (folder: string): Promise<void> => {
  if (!existsSync(folder)) return
  const entries = await readdir(folder, { withFileTypes: true })
  for (const entry of entries) if (entry.isDirectory()) await removeTree(join(folder, entry.name))
  await rmdir(folder)
}

/** Handles one hierarchy (cgroup v2) and one per controller (v1). */
const removeCgroups = async (cgroup: string): Promise<void> => {
  const hierarchies = await readdir(CGROUPS).catch(() => []) // not mounted here
  for (const path of [CGROUPS, ...hierarchies.map((name) => join(CGROUPS, name))]) {
    // A cgroup stays busy for a moment after its last process has exited.
    await eventually(() => removeTree(join(path, cgroup)), { every: 20 })
  }
}

/** Removes whatever is left of a lab on this machine. */
export const removeLab = async (
  { id, data }: Pick<LabRecord, 'id' | 'data'>,
  folder: string,
): Promise<void> => {
  const { cgroup } = labNames(id)
  await killInitsBelow(folder)
  await removeCgroups(cgroup)
  await runLocally('rm', ['-rf', '--', data], { timeoutMs: REMOVAL_TIMEOUT_MS })
  // Last: as long as this folder exists, a sweep finds the rest.
  await runLocally('rm', ['-rf', '--', folder])
  if ((await labFolders()).length === 0) await removeCreatedFolders()
}

/** Removes the mount points that hosts created on this machine, if they are empty. */
const removeCreatedFolders = async (): Promise<void> => {
  const created = (await readFileIfExists(CREATED_FOLDERS_FILE))?.split('\n').filter(Boolean) ?? []
  for (const path of created) {
    await rmdir(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOTEMPTY' && error.code !== 'ENOENT') throw error
    })
  }
  await rm(CREATED_FOLDERS_FILE, { force: true })
}
