import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { aptInstall, hasApt } from './apt.ts'
import { SetupError } from './errors.ts'
import { run } from './run.ts'
import type { Steps } from './steps.ts'

const BINFMT = '/proc/sys/fs/binfmt_misc'
/** Exists if the kernel runs arm64 programs through qemu. */
const REGISTERED = `${BINFMT}/qemu-aarch64`
/** Debian's rule. Its flag F makes the emulator work inside containers too. */
const RULE = '/usr/lib/binfmt.d/qemu-aarch64.conf'

/** Lets this machine run arm64 programs, at least until it reboots. */
export const ensureEmulator = async ({ step }: Steps, signal: AbortSignal): Promise<void> => {
  if (existsSync(REGISTERED)) return
  if (process.getuid?.() !== 0 || !(await hasApt())) {
    const hint = 'install qemu-user-static, or run this as root on Debian or Ubuntu'
    throw new SetupError('not_ready', `this machine cannot run arm64 programs: ${hint}`)
  }
  await step('emulator for arm64', async (note) => {
    if (!existsSync(RULE)) await aptInstall(['qemu-user-static'], { note, signal })
    // With systemd, the package has done the rest.
    if (!existsSync(`${BINFMT}/register`))
      await run('mount', ['-t', 'binfmt_misc', 'binfmt_misc', BINFMT], { signal })
    if (!existsSync(REGISTERED)) await writeFile(`${BINFMT}/register`, await readFile(RULE))
  })
}
