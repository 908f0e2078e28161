import { join } from 'node:path'
import { CACHE } from '../../../scripts/setup/paths.ts'
import { unpackPackages } from '../../../scripts/setup/unpack-packages.ts'
import type { LabHost } from './host.ts'

const FETCH_TIMEOUT_MS = 300_000

/** An overlay hides the mounts below it, such as the host's own accounts, so they are bound again. */
const INSTALL = `
mkdir -p /run/sudo-rules /run/etc
echo "$1 ALL=(ALL) NOPASSWD: ALL" >/run/sudo-rules/sudoers
chmod 440 /run/sudo-rules/sudoers
mount --rbind /etc /run/etc
mount -t overlay overlay -o "lowerdir=/run/sudo-rules:$0/etc:/etc" /etc
for each in passwd shadow group resolv.conf docker; do mount --bind /run/etc/$each /etc/$each; done
mount -t overlay overlay -o "lowerdir=$0/usr:/usr" /usr`

/** Gives one host Debian's sudo until it is switched off, and lets `account` use it without a password. */
export const installSudo = async (host: LabHost, account: string): Promise<void> => {
  const signal = AbortSignal.timeout(FETCH_TIMEOUT_MS)
  const folder = await unpackPackages(join(CACHE, 'sudo'), ['sudo'], () => {}, signal)
  await host.exec(['sh', '-ec', INSTALL, folder, account])
}
