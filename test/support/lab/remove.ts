import { existsSync } from 'node:fs'
import { readdir, rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../../src/lib/files.ts'
import { eventually } from '../eventually.ts'
import { CREATED_FOLDERS_FILE, labNames } from './names.ts'
import { removeSwitch } from './network.ts'
import { killInitsBelow } from './processes.ts'
import { runLocally } from './programs.ts'
import { type LabRecord, labFolders } from './state.ts'

const CGROUPS = '/sys/fs/cgroup'

const removeTree = async (folder: string): Promise<void> => {
  if (!existsSync(folder)) return
  const entries = await readdir(folder, { withFileTypes: true })
  for (const entry of entries) if (entry.isDirectory()) await removeTree(join(folder, entry.name))
  await rmdir(folder)
}

/** One hierarchy (version 2) or one per controller (version 1). */
const removeCgroups = async (cgroup: string): Promise<void> => {
  const hierarchies = await readdir(CGROUPS).catch(() => []) // not mounted here
  for (const path of [CGROUPS, ...hierarchies.map((name) => join(CGROUPS, name))]) {
    // A cgroup is busy for a moment after its last process.
    await eventually(() => removeTree(join(path, cgroup)), { every: 20 })
  }
}

/** Removes all that a lab has on this machine, whatever of it is still there. */
export const removeLab = async (
  { id, data }: Pick<LabRecord, 'id' | 'data'>,
  folder: string,
): Promise<void> => {
  const { netns, cgroup } = labNames(id)
  await killInitsBelow(folder)
  await removeSwitch(netns)
  await removeCgroups(cgroup)
  await runLocally('rm', ['-rf', '--', data])
  // Last: as long as it is there, a sweep finds the rest.
  await runLocally('rm', ['-rf', '--', folder])
  if ((await labFolders()).length === 0) await removeMade()
}

/** What the machine did not have before there were labs, unless somebody has put something there. */
const removeMade = async (): Promise<void> => {
  const made = (await readFileIfExists(CREATED_FOLDERS_FILE))?.split('\n').filter(Boolean) ?? []
  for (const path of made) {
    await rmdir(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOTEMPTY' && error.code !== 'ENOENT') throw error
    })
  }
  await rm(CREATED_FOLDERS_FILE, { force: true })
}
