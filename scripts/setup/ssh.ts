import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hasApt } from './apt.ts'
import { SetupError } from './errors.ts'
import { CACHE } from './paths.ts'
import { run, tryRun } from './run.ts'
import type { ReportProgress } from './steps.ts'

/** sshd, a library that it needs, and the client programs. */
const PACKAGES = ['openssh-server', 'openssh-client', 'libwrap0']

/** Where OpenSSH is unpacked, with `usr` laid out as in Debian. */
export const SSH = join(CACHE, 'ssh')

/**
 * Downloads and unpacks Debian's OpenSSH unless it is cached. It is not installed, because that would open
 * port 22 on this machine.
 */
export const ensureSsh = async (note: ReportProgress, signal: AbortSignal): Promise<string> => {
  if (existsSync(join(SSH, 'usr/sbin/sshd'))) return SSH
  if (!(await hasApt())) {
    throw new SetupError('not_ready', 'fetch OpenSSH: needs a Debian or Ubuntu machine')
  }
  await mkdir(CACHE, { recursive: true })
  const temporary = await mkdtemp(`${SSH}.new-`)
  await chmod(temporary, 0o755)
  const options = { cwd: temporary, onLine: note, signal, timeoutMs: 120_000 }
  const fetched = await tryRun('apt-get', ['download', ...PACKAGES], options)
  if (fetched.code !== 0) {
    // The package lists may be missing or out of date.
    await tryRun('apt-get', ['update'], options)
    await run('apt-get', ['download', ...PACKAGES], options)
  }
  for (const name of await readdir(temporary)) {
    if (!name.endsWith('.deb')) continue
    await run('dpkg-deb', ['--extract', name, '.'], options)
    await rm(join(temporary, name))
  }
  // Another test may have finished first.
  await rename(temporary, SSH).catch((error) => {
    if (!existsSync(SSH)) throw error
  })
  await rm(temporary, { recursive: true, force: true })
  return SSH
}
