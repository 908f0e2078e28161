import { join } from 'node:path'
import { VM_FILES } from '../../../scripts/setup/vm.ts'

type QemuOptions = {
  /** An overlay of the prepared disk. */
  disk: string
  /** The name of a tap device. */
  tap: string
  consoleLog: string
  /** systemd's system credentials, by name. */
  credentials: Record<string, string>
}

/** Emulates the processor, so that it runs on any machine. */
export const qemuCommand = ({ disk, tap, consoleLog, credentials }: QemuOptions): string[] => [
  'qemu-system-x86_64',
  ...['-machine', 'q35', '-accel', 'tcg', '-smp', '2', '-m', '2048'],
  ...['-nodefaults', '-display', 'none'],
  ...['-kernel', join(VM_FILES, 'kernel'), '-initrd', join(VM_FILES, 'initrd')],
  // The check of the timer fails when the emulator gets too little CPU.
  ...['-append', 'root=/dev/vda ro console=ttyS0 net.ifnames=0 no_timer_check'],
  ...['-chardev', `file,id=console,path=${consoleLog},append=on`, '-serial', 'chardev:console'],
  // A disk with a volatile cache: what the guest has flushed survives a kill, and the rest may not.
  ...['-drive', `file=${disk},format=qcow2,if=virtio,cache=writeback`],
  ...['-netdev', `tap,id=lan,ifname=${tap},script=no,downscript=no`],
  ...['-device', 'virtio-net-pci,netdev=lan,romfile=', '-device', 'virtio-rng-pci'],
  ...Object.entries(credentials).flatMap(([name, text]) => [
    '-smbios',
    `type=11,value=io.systemd.credential.binary:${name}=${Buffer.from(text).toString('base64')}`,
  ]),
]
