// Provides QEMU, and the disk of a Debian 13 server for it.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../src/lib/files.ts'
import { stableHash } from '../../src/lib/hash.ts'
import { aptInstall, hasApt } from './apt.ts'
import { bootstrapDebian } from './base.ts'
import { SetupError } from './errors.ts'
import { CACHE } from './paths.ts'
import { run, tryRun } from './run.ts'
import type { Steps } from './steps.ts'

/** Has `disk`, `kernel` and `host-key.pub`. A VM writes only to an overlay of the disk. */
export const VM_FILES = join(CACHE, 'vm')

const PACKAGES = [
  ...['linux-image-cloud-amd64', 'tiny-initramfs', 'e2fsprogs', 'kmod', 'udev'],
  ...['systemd-sysv', 'systemd-resolved', 'dbus', 'apparmor', 'ufw', 'openssh-server'],
  ...['docker.io', 'docker-cli', 'iproute2', 'procps', 'curl', 'wireguard-tools'],
]

/** Runs inside the new system. Its address, hostname and root's key are given at each boot. */
const CONFIGURE = `
echo '/dev/nvme0n1 / ext4 defaults
/dev/vda /var/lib/docker ext4 defaults' >/etc/fstab
rm -f /etc/hostname
ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
systemctl enable systemd-networkd systemd-network-generator systemd-resolved ufw
ufw allow 22/tcp
sed -i s/^ENABLED=no/ENABLED=yes/ /etc/ufw/ufw.conf
# The rest spares the emulated processor: profiles of programs that are not installed, and chores.
find /etc/apparmor.d -maxdepth 1 -type f ! -name runc -delete
systemctl mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer fstrim.timer \\
  e2scrub_all.timer e2scrub_reap.service systemd-tmpfiles-clean.timer getty.target modprobe@.service
journalctl --update-catalog
/usr/lib/systemd/systemd-update-done`

const EXTRACT = `
cp root/boot/vmlinuz-* kernel
cp root/etc/ssh/ssh_host_ed25519_key.pub host-key.pub
mke2fs -q -t ext4 -E lazy_itable_init=0 -d root disk 2G`

const isInstalled = async (program: string): Promise<boolean> =>
  (await tryRun('sh', ['-c', `command -v ${program}`])).code === 0

export const ensureVm = async ({ step }: Steps, signal: AbortSignal): Promise<void> => {
  if (process.getuid?.() !== 0 || process.arch !== 'x64' || !(await hasApt())) {
    throw new SetupError('not_ready', 'set up the VM: needs root on Debian or Ubuntu for amd64')
  }
  if (!(await isInstalled('qemu-system-x86_64')) || !(await isInstalled('qemu-img'))) {
    await step('install QEMU from the distribution', (note) =>
      aptInstall(['qemu-system-x86', 'qemu-utils'], { note, signal }),
    )
  }
  const stamp = join(VM_FILES, 'inputs')
  const inputs = stableHash([PACKAGES, CONFIGURE, EXTRACT])
  if ((await readFileIfExists(stamp)) === inputs) return
  await step('disk of the VM', async (note) => {
    const root = join(VM_FILES, 'root')
    // An interrupted build may have left mounts there.
    const remove = (path: string) => run('rm', ['-rf', '--one-file-system', '--', path])
    await remove(VM_FILES)
    await mkdir(VM_FILES, { recursive: true })
    const extra = [`--include=${PACKAGES.join(',')}`]
    await bootstrapDebian(root, { arch: 'x64', suite: 'trixie', extra, note, signal })
    const options = { cwd: VM_FILES, timeoutMs: 600_000, signal }
    // ufw tries out rules, which must not reach this machine's network.
    const chroot = ['--net', '--mount', '--pid', '--fork', '--mount-proc', `--root=${root}`]
    await run('unshare', [...chroot, 'sh', '-ec', CONFIGURE], options)
    await run('sh', ['-ec', EXTRACT], options)
    await remove(root)
    await writeFile(stamp, inputs)
  })
}
