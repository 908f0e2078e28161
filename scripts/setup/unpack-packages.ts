import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hasApt } from './apt.ts'
import { SetupError } from './errors.ts'
import { CACHE } from './paths.ts'
import { run, tryRun } from './run.ts'
import type { ReportProgress } from './steps.ts'

/** Downloads Debian's packages and unpacks them into a folder of the cache, unless that exists. */
export const unpackPackages = async (
  folder: string,
  packages: readonly string[],
  note: ReportProgress,
  signal: AbortSignal,
): Promise<string> => {
  if (existsSync(folder)) return folder
  if (!(await hasApt())) {
    throw new SetupError('not_ready', `fetch ${packages[0]}: needs a Debian or Ubuntu machine`)
  }
  await mkdir(CACHE, { recursive: true })
  const temporary = await mkdtemp(`${folder}.new-`)
  await chmod(temporary, 0o755)
  const options = { cwd: temporary, onLine: note, signal, timeoutMs: 120_000 }
  const fetched = await tryRun('apt-get', ['download', ...packages], options)
  if (fetched.code !== 0) {
    // The package lists may be missing or out of date.
    await tryRun('apt-get', ['update'], options)
    await run('apt-get', ['download', ...packages], options)
  }
  for (const name of await readdir(temporary)) {
    if (!name.endsWith('.deb')) continue
    await run('dpkg-deb', ['--extract', name, '.'], options)
    await rm(join(temporary, name))
  }
  // Another test may have finished first.
  await rename(temporary, folder).catch((error) => {
    if (!existsSync(folder)) throw error
  })
  await rm(temporary, { recursive: true, force: true })
  return folder
}
