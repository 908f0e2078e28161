import { join } from 'node:path'
import { CACHE } from './paths.ts'
import type { ReportProgress } from './steps.ts'
import { unpackPackages } from './unpack-packages.ts'

/** sshd, a library that it needs, and the client programs. */
const PACKAGES = ['openssh-server', 'openssh-client', 'libwrap0']

/** Where OpenSSH is unpacked, with `usr` laid out as in Debian. */
export const SSH = join(CACHE, 'ssh')

/** OpenSSH is not installed, because that would open port 22 on this machine. */
export const ensureSsh = (note: ReportProgress, signal: AbortSignal): Promise<string> =>
  unpackPackages(SSH, PACKAGES, note, signal)
