// Runs commands as root on a host itself, from a helper that enters the namespaces of its PID 1.
import { readFile } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { runAttachedHelper, startAttachedHelper } from '../../../runtime/attached-helper.ts'

/** `image` is that of the host's node. */
export type HostShell = { docker: Docker; image: string; name: string }

export const DEFAULT_REBOOT_COMMAND = 'reboot'

const FIND_PROGRAM = embedScript('./find-program.sh', import.meta.url)
const READ_DOCKER_UNIT = embedScript('./read-docker-unit.sh', import.meta.url)
const RUN_REBOOT = embedScript('./run-reboot.sh', import.meta.url)
/** With any other state of its unit, or without one, something else may start the engine. */
const NOT_AT_BOOT = ['disabled', 'enabled-runtime', 'masked']
const TIMEOUT_MS = 30_000
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
const BOOT_FILES = ['/proc/sys/kernel/random/boot_id', '/proc/1/stat']
/** Of `starttime` in /proc/PID/stat, among the fields after the program's name. */
const START_TIME_INDEX = 19
/** A higher exit code means a signal, which the shutdown itself may have sent. */
const MAX_OWN_EXIT_CODE = 127

const toHostCommand = (...argv: string[]): string[] => [
  ...['nsenter', '--target', '1', '--mount', '--uts', '--net', '--'],
  ...['env', '-i', `PATH=${PATH}`, ...argv],
]

const toHelper = ({ image }: HostShell, argv: string[]) => ({
  purpose: 'reboot',
  image,
  command: toHostCommand(...argv),
  host: {
    PidMode: 'host',
    UsernsMode: 'host',
    // Not `Privileged`, which fails on an engine that lacks any one capability.
    CapAdd: ['SYS_ADMIN', 'SYS_CHROOT', 'SYS_PTRACE', 'SYS_BOOT', 'DAC_OVERRIDE', 'KILL'],
    SecurityOpt: ['label=disable', 'apparmor=unconfined', 'seccomp=unconfined'],
  },
})

const runOnHost = (shell: HostShell, argv: string[], signal: AbortSignal): Promise<string> =>
  runAttachedHelper(shell.docker, toHelper(shell, argv), deadlineSignal(TIMEOUT_MS, signal))

/** A host that is a container, as under LXC, may keep the kernel's id. So PID 1's start time is added. */
export const parseBootId = (files: string): string | undefined => {
  const [, kernelId, fields] = /^([\da-f-]{36})\n1 \(.*\) (.*)/.exec(files) ?? []
  const startTime = fields?.split(' ')[START_TIME_INDEX]
  return startTime && `${kernelId}/${startTime}`
}

export const readBootId = async (shell: HostShell, signal: AbortSignal): Promise<string> => {
  const id = parseBootId(await runOnHost(shell, ['cat', ...BOOT_FILES], signal))
  if (id) return id
  throw new CommandError('failed', `${shell.name} does not tell when it has booted`)
}

/** That of the machine which runs this command. Undefined if it is no Linux. */
export const readOwnBootId = (): Promise<string | undefined> =>
  Promise.all(BOOT_FILES.map((path) => readFile(path, 'utf8'))).then(
    (texts) => parseBootId(texts.join('')),
    () => undefined,
  )

/** Looks for the command's program without running it, and asks systemd whether Docker would return. */
export const requireRebootable = async (shell: HostShell, command: string, signal: AbortSignal) => {
  const [program = ''] = command.trim().split(/\s/)
  if (!(await runOnHost(shell, ['sh', '-c', FIND_PROGRAM, 'sh', program], signal)))
    throw new CommandError('not-found', `it has no program ${program}`, {
      hint: 'give the command that reboots it with --command',
    })
  const state = (await runOnHost(shell, ['sh', '-c', READ_DOCKER_UNIT], signal)).trim()
  if (NOT_AT_BOOT.includes(state))
    throw new CommandError(
      'conflict',
      `its Docker does not start at boot: docker.service is ${state}`,
      {
        hint: `on ${shell.name}, run: ${state === 'masked' ? 'systemctl unmask docker && ' : ''}systemctl enable docker`,
      },
    )
}

/** From the command's output, whose last line is its exit code. Undefined if it has not failed. */
export const explainRefusal = (output: string): string | undefined => {
  const lines = output.trim().split(/\n+/)
  const code = Number(/^exit=(\d+)$/.exec(lines.pop() ?? '')?.[1])
  if (!(code > 0 && code <= MAX_OWN_EXIT_CODE)) return undefined
  return [`exited with code ${code}`, ...lines.slice(-1)].join(': ')
}

/** Throws only if the command is known to have failed: a shutdown ends the helper and the connection. */
export const sendReboot = async (shell: HostShell, command: string, signal: AbortSignal) => {
  const argv = ['sh', '-c', RUN_REBOOT, 'sh', command]
  const limit = deadlineSignal(TIMEOUT_MS, signal)
  const { output, close } = await startAttachedHelper(shell.docker, toHelper(shell, argv), limit)
  const refusal = await text(output)
    .then(explainRefusal, () => undefined)
    .finally(close)
  if (refusal) throw new CommandError('failed', `the reboot command of ${shell.name} ${refusal}`)
}
