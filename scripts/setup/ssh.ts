import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hasApt } from './apt.ts'
import { SetupError } from './errors.ts'
import { CACHE } from './paths.ts'
import { run, tryRun } from './run.ts'
import type { ReportProgress } from './steps.ts'

/** sshd, what it is linked with, and the programs that make and use keys. */
const PACKAGES = ['openssh-server', 'openssh-client', 'libwrap0']

/** Where the programs of OpenSSH are, below which `usr` is laid out as in Debian. */
export const SSH = join(CACHE, 'ssh')

/**
 * Debian's OpenSSH, unpacked and not installed: to install it would open port 22 of this machine.
 * What was fetched before is used again.
 */
export const ensureSsh = async (note: ReportProgress, signal: AbortSignal): Promise<string> => {
  if (existsSync(join(SSH, 'usr/sbin/sshd'))) return SSH
  if (!(await hasApt())) {
    throw new SetupError('not_ready', 'fetch OpenSSH: this is no Debian or Ubuntu, which has it')
  }
  await mkdir(CACHE, { recursive: true })
  const beside = await mkdtemp(`${SSH}.new-`)
  await chmod(beside, 0o755)
  const options = { cwd: beside, onLine: note, signal, timeoutMs: 120_000 }
  const fetched = await tryRun('apt-get', ['download', ...PACKAGES], options)
  if (fetched.code !== 0) {
    // Lists may be old, or there may be none yet.
    await tryRun('apt-get', ['update'], options)
    await run('apt-get', ['download', ...PACKAGES], options)
  }
  for (const name of await readdir(beside)) {
    if (!name.endsWith('.deb')) continue
    await run('dpkg-deb', ['--extract', name, '.'], options)
    await rm(join(beside, name))
  }
  // Two tests at once: the other was quicker.
  await rename(beside, SSH).catch((error) => {
    if (!existsSync(SSH)) throw error
  })
  await rm(beside, { recursive: true, force: true })
  return SSH
}
