// A whole Debian 13 under QEMU, on the switch of a lab. Its files are in the lab's folders, so it is
// removed and swept with the lab.
import { appendFile, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ProcessResult } from '../../../scripts/setup/run.ts'
import { SSH } from '../../../scripts/setup/ssh.ts'
import { VM_FILES } from '../../../scripts/setup/vm.ts'
import { eventually, PATIENCE_MS } from '../eventually.ts'
import { IMAGE } from '../images.ts'
import { LabError } from '../lab/errors.ts'
import type { Lab } from '../lab/lab.ts'
import { GATEWAY, labNames, SUBNET } from '../lab/names.ts'
import { ipOnSwitch } from '../lab/network.ts'
import { startInit } from '../lab/power.ts'
import { initPid, killInit } from '../lab/processes.ts'
import { orThrow } from '../lab/programs.ts'
import type { SshAccess } from '../lab/ssh.ts'
import { readTail } from '../lab/state.ts'
import { createDisks } from './disks.ts'
import { qemuCommand } from './qemu.ts'

/** An emulated processor is many times slower. */
export const VM_PATIENCE_MS = Math.max(PATIENCE_MS, 720_000)

const NAME = 'vm'
const ADDRESS = `${SUBNET}.250`

const SSH_OPTIONS = [
  ...[
    'BatchMode=yes',
    'KexAlgorithms=curve25519-sha256',
    'ConnectTimeout=60',
    'ServerAliveInterval=10',
    'ServerAliveCountMax=12',
  ],
  ...['ControlMaster=auto', 'ControlPath=/run/vm-login', 'ControlPersist=yes'],
]

export type Vm = {
  name: string
  address: string
  /** Runs a script as root over ssh, for tests that inspect failures. */
  tryShell(script: string, timeoutMs?: number): Promise<ProcessResult>
  /** Runs a script as root over ssh, and returns its trimmed output. */
  shell(script: string): Promise<string>
  /** Starts QEMU, and waits until systemd has started all units. */
  boot(): Promise<void>
  /** Runs `work`, which has to reboot the VM, and waits in the same way. */
  rebootBy(work: () => Promise<unknown>): Promise<void>
  /** Cuts the power: QEMU gets SIGKILL, and the guest's page cache is lost. */
  kill(): Promise<void>
  /** The last lines on its console. */
  readConsole(): Promise<string>
}

const networkUnit = (nameServer: string): string => `[Match]
Name=eth0
[Network]
Address=${ADDRESS}/24
Gateway=${GATEWAY}
DNS=${nameServer}
`

/** Adds a VM that is switched off, and its key to the known hosts. `images` are those of the lab. Declare `needs=vm`. */
export const addVm = async (
  lab: Lab,
  ssh: SshAccess,
  nameServer: string,
  images = [IMAGE],
): Promise<Vm> => {
  const names = labNames(lab.id)
  const folder = join(names.folder, NAME)
  const consoleLog = join(folder, 'console.log')
  await mkdir(folder)
  const disks = await createDisks(lab.id, NAME, images)
  await appendFile(ssh.knownHosts, `${ADDRESS} ${await readFile(join(VM_FILES, 'host-key.pub'))}`)
  await ipOnSwitch(names.switchFolder, [
    `tuntap add ${NAME} mode tap`,
    `link set ${NAME} master br0 up`,
  ])
  const onSwitch = `--net=/proc/${await initPid(names.switchFolder)}/ns/net`
  const credentials = {
    'system.hostname': NAME,
    'network.network.lan': networkUnit(nameServer),
    'ssh.authorized_keys.root': await readFile(`${ssh.key}.pub`, 'utf8'),
  }
  // A login takes seconds, so all scripts share one. It is made from a host, with which it ends.
  const client = lab.host('h1')
  const login = [
    ...[join(SSH, 'usr/bin/ssh'), '-F', 'none', '-i', ssh.key, `root@${ADDRESS}`],
    ...[...SSH_OPTIONS, `UserKnownHostsFile=${ssh.knownHosts}`].flatMap((each) => ['-o', each]),
  ]
  const logOut = () => client.tryExec([...login, '-O', 'exit'])

  const tryShell: Vm['tryShell'] = (script, timeoutMs = VM_PATIENCE_MS) =>
    client.tryExec([...login, `set -e; ${script}`], { timeoutMs })
  const shell: Vm['shell'] = async (script) =>
    orThrow(`${NAME}: ${script}`, await tryShell(script)).trim()
  const readConsole = () => readTail(consoleLog, 30)
  const readBootId = () => shell('cat /proc/sys/kernel/random/boot_id')

  const untilBooted = async (previousId?: string): Promise<void> => {
    const probe = async () => {
      if ((await readBootId()) === previousId) throw new Error('it has not shut down')
      // A unit that has failed is for the test to find.
      await shell('state=$(systemctl is-system-running --wait) || [ "$state" = degraded ]')
    }
    await eventually(probe, { within: VM_PATIENCE_MS, every: 3_000 }).catch(async (cause) => {
      const logs = [await readTail(join(folder, 'init.log')), await readConsole()].join('\n')
      throw new LabError('not_ready', `boot the VM: ${cause.message}\n${logs}`, { cause })
    })
  }

  return {
    name: NAME,
    address: ADDRESS,
    tryShell,
    shell,
    readConsole,
    boot: async () => {
      await startInit('the VM', folder, {
        namespaces: [],
        script: '../vm/vm-init.sh',
        args: ['nsenter', onSwitch, ...qemuCommand({ disks, tap: NAME, consoleLog, credentials })],
      })
      await untilBooted()
    },
    rebootBy: async (work) => {
      const id = await readBootId()
      await work()
      await untilBooted(id)
    },
    kill: async () => {
      await killInit(folder)
      await logOut()
    },
  }
}
