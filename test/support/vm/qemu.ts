import { join } from 'node:path'
import { VM_FILES } from '../../../scripts/setup/vm.ts'

type QemuOptions = {
  /** qcow2 files: the system, and Docker's data. */
  disks: readonly string[]
  /** The name of a tap device. */
  tap: string
  consoleLog: string
  /** systemd's system credentials, by name. */
  credentials: Record<string, string>
}

const KERNEL_ARGS = [
  'root=/dev/nvme0n1 ro console=ttyS0 net.ifnames=0',
  // These deadlines pass when the emulator gets little CPU.
  'no_timer_check nowatchdog systemd.default_device_timeout_sec=600 systemd.default_timeout_start_sec=600',
  // systemd's animation on the console alone takes half of a boot.
  'quiet systemd.show_status=false mitigations=off cryptomgr.notests init_on_alloc=0 norandmaps',
  // Each switch between processes empties the emulator's caches, and Go's short sleeps cause most.
  'highres=off preempt=none transparent_hugepage=never systemd.setenv=GODEBUG=asyncpreemptoff=1',
  // Otherwise runc runs a new copy of itself each time, which has to be translated again.
  'systemd.mount-extra=/usr/sbin/runc:/usr/sbin/runc:none:bind,ro systemd.ssh_auto=no',
]

/** Emulates the processor, so that it runs on any machine. */
export const qemuCommand = ({ disks, tap, consoleLog, credentials }: QemuOptions): string[] => [
  'qemu-system-x86_64',
  ...['-machine', 'q35', '-accel', 'tcg', '-cpu', 'qemu64,-svm', '-smp', '2', '-m', '2048'],
  ...['-nodefaults', '-display', 'none'],
  ...['-kernel', join(VM_FILES, 'kernel'), '-append', KERNEL_ARGS.join(' ')],
  ...['-chardev', `file,id=console,path=${consoleLog},append=on`, '-serial', 'chardev:console'],
  // Disks with a volatile cache: what the guest has flushed survives a kill, and the rest may not.
  ...disks.flatMap((file, index) => [
    '-drive',
    `id=disk${index},file=${file},format=qcow2,if=none,cache=writeback`,
  ]),
  // The kernel has NVMe built in, and so needs no initrd. It would number two such disks at random.
  ...['-device', 'nvme,serial=vm,drive=disk0', '-device', 'virtio-blk-pci,drive=disk1'],
  ...['-netdev', `tap,id=lan,ifname=${tap},script=no,downscript=no`],
  ...['-device', 'virtio-net-pci,netdev=lan,romfile=', '-device', 'virtio-rng-pci'],
  ...Object.entries(credentials).flatMap(([name, text]) => [
    '-smbios',
    `type=11,value=io.systemd.credential.binary:${name}=${Buffer.from(text).toString('base64')}`,
  ]),
]
